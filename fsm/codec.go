package fsm

import (
	"bytes"
	"fmt"
	"math"

	"github.com/fxamacker/cbor/v2"

	"skerry/fsm/window"
)

// Bounds of rare commands.
const (
	MaxReason    = 256              // bytes of a gap's reason
	MaxNode      = 128              // bytes of a node's name
	MaxSite      = 64               // bytes of a site's name
	MaxLease     = 3600 * 1_000_000 // microseconds of log time
	maxRareBytes = 1 << 20          // body of a rare command
)

// Bounds of a new site's settings.
const (
	maxCutRows     = 1 << 24
	maxCutBytes    = 1 << 30
	maxWindowBytes = 4 << 30
)

var (
	rareEnc = must(cbor.CoreDetEncOptions().EncMode())
	// rareDec refuses keys it does not know: to skip what a newer leader meant
	// would make this replica differ.
	rareDec = must(cbor.DecOptions{
		DupMapKey:         cbor.DupMapKeyEnforcedAPF,
		IndefLength:       cbor.IndefLengthForbidden,
		TagsMd:            cbor.TagsForbidden,
		ExtraReturnErrors: cbor.ExtraDecErrorUnknownField,
		MaxNestedLevels:   8,
		MaxArrayElements:  MaxBatchRecords,
		MaxMapPairs:       64,
	}.DecMode())
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err) // options that contradict each other
	}
	return v
}

// Encode is the op of cmd and its body for AppendEntry.
func Encode(cmd Command) (Op, []byte) {
	switch c := cmd.(type) {
	case *Batch:
		return c.Op(), EncodeBatch(nil, c)
	case *FrameCommand:
		return c.Op(), EncodeFrame(nil, c)
	}
	return cmd.Op(), appendCBOR(nil, cmd)
}

// Check is CheckAs for this program.
func Check(op Op, body []byte) error { return CheckAs(NewestLevel, op, body) }

// CheckAs tells whether a program that knows a level can apply a body of op:
// for OpReadings one sub-batch. A leader checks all that it appends. Errors:
// ErrNewer, ErrCorrupt, and others that say what is wrong.
func CheckAs(level Level, op Op, body []byte) error {
	if err := level.known(op, body); err != nil {
		return err
	}
	switch op {
	case OpReadings:
		_, _, err := CheckBatch(body)
		return err
	case OpFrame:
		_, err := DecodeFrame(body)
		return err
	}
	_, err := decodeRare(op, body)
	return err
}

// rareCommand is a command in CBOR: any but those of readings and frames.
type rareCommand interface {
	Command
	validate() error
	// apply does what the command says. It is committed, and in the duty's term.
	apply(s *State) Outcome
}

// rareCommands decode and validate the body of each op.
var rareCommands = map[Op]func(op Op, body []byte) (rareCommand, error){
	OpGenesis:           decodeAs[Genesis],
	OpCut:               decodeAs[CutCommand],
	OpSynced:            decodeAs[SyncedCommand],
	OpCloseGaps:         decodeAs[CloseGapsCommand],
	OpCreateTask:        decodeAs[CreateTaskCommand],
	OpCancelTask:        decodeAs[CancelTaskCommand],
	OpAssignRun:         decodeAs[AssignRunCommand],
	OpRenewRun:          decodeAs[RenewRunCommand],
	OpAdvanceRun:        decodeAs[AdvanceRunCommand],
	OpPutDevice:         decodeAs[PutDeviceCommand],
	OpRemoveDevice:      decodeAs[RemoveDeviceCommand],
	OpAddKey:            decodeAs[AddKeyCommand],
	OpRevokeKey:         decodeAs[RevokeKeyCommand],
	OpPutDocument:       decodeAs[PutDocumentCommand],
	OpRegister:          decodeAs[RegisterCommand],
	OpRenewRegistration: decodeAs[RenewRegistrationCommand],
	OpUnregister:        decodeAs[UnregisterCommand],
	OpLease:             decodeAs[LeaseCommand],
	OpRaiseLevel:        decodeAs[RaiseLevel],
	OpTick:              decodeAs[Tick],
	OpSetRetention:      decodeAs[SetRetentionCommand],
	OpRetain:            decodeAs[RetainCommand],
	OpLetGo:             decodeAs[LetGoCommand],
	OpErase:             decodeAs[EraseCommand],
	OpClean:             decodeAs[CleanCommand],
	OpSeen:              decodeAs[SeenCommand],
	OpSetSecrets:        decodeAs[SetSecretsCommand],
	OpAddToken:          decodeAs[AddTokenCommand],
	OpUseToken:          decodeAs[UseTokenCommand],
	OpRemoveTokens:      decodeAs[RemoveTokensCommand],
	OpReincarnate:       decodeAs[ReincarnateCommand],
	OpDemote:            decodeAs[DemoteCommand],
	OpReship:            decodeAs[ReshipCommand],
	OpTrial:             decodeAs[Trial],
}

func decodeRare(op Op, body []byte) (rareCommand, error) {
	if decode := rareCommands[op]; decode != nil {
		return decode(op, body)
	}
	return nil, fmt.Errorf("opcode %d is not known: %w", op, ErrNewer)
}

func decodeAs[C rareCommand](op Op, body []byte) (rareCommand, error) {
	var cmd C
	if len(body) > maxRareBytes {
		return nil, fmt.Errorf("body of opcode %d has %d bytes, at most %d are taken", op, len(body), maxRareBytes)
	}
	if err := rareDec.Unmarshal(body, &cmd); err != nil {
		return nil, fmt.Errorf("body of opcode %d: %w: %w", op, err, ErrCorrupt)
	}
	// One command has one encoding: whatever a decoder would forgive is refused.
	if !bytes.Equal(appendCBOR(nil, cmd), body) {
		return nil, fmt.Errorf("body of opcode %d is not in its one encoding: %w", op, ErrCorrupt)
	}
	return cmd, cmd.validate()
}

func appendCBOR(b []byte, v any) []byte {
	return append(b, must(rareEnc.Marshal(v))...)
}

func (g Genesis) validate() error {
	if err := ValidateName("site", g.Site, MaxSite); err != nil {
		return err
	}
	switch {
	case g.CutRows < 1 || g.CutRows > maxCutRows:
		return fmt.Errorf("cut rows of %d are out of range: 1 to %d", g.CutRows, maxCutRows)
	case g.CutBytes < 1 || g.CutBytes > maxCutBytes:
		return fmt.Errorf("cut bytes of %d are out of range: 1 to %d", g.CutBytes, maxCutBytes)
	case g.WindowBytes < window.KeyBytes || g.WindowBytes > maxWindowBytes:
		return fmt.Errorf("window bytes of %d are out of range: %d to %d", g.WindowBytes, window.KeyBytes, int64(maxWindowBytes))
	}
	return nil
}

func (CutCommand) validate() error { return nil }

func (c SyncedCommand) validate() error {
	if c.Stream > Gaps {
		return fmt.Errorf("stream %d is not known", c.Stream)
	}
	return nil
}

func (c CreateTaskCommand) validate() error {
	if err := ValidateName("task", c.ID, MaxTaskID); err != nil {
		return err
	}
	if math.IsNaN(c.Spec.Operand) || math.IsInf(c.Spec.Operand, 0) {
		return fmt.Errorf("operand is not a finite number")
	}
	return c.Spec.Validate()
}

func (c CancelTaskCommand) validate() error { return ValidateName("task", c.ID, MaxTaskID) }

func (c AssignRunCommand) validate() error { return validateRun(c.Task, c.Node, c.Lease) }
func (c RenewRunCommand) validate() error  { return validateRun(c.Task, c.Node, c.Lease) }

func (c AdvanceRunCommand) validate() error {
	if len(c.State) > MaxTaskState {
		return fmt.Errorf("state of a run has %d bytes, at most %d are taken", len(c.State), MaxTaskState)
	}
	if len(c.Output) > 0 {
		if _, _, err := CheckBatch(c.output()); err != nil {
			return fmt.Errorf("output of a run: %w", err)
		}
	}
	return validateRun(c.Task, c.Node, c.Lease)
}

func validateRun(task, node string, lease int64) error {
	if err := ValidateName("task", task, MaxTaskID); err != nil {
		return err
	}
	if err := ValidateName("node", node, MaxNode); err != nil {
		return err
	}
	if lease < 1 || lease > MaxLease {
		return fmt.Errorf("lease of %d us is out of range: 1 to %d", lease, int64(MaxLease))
	}
	return nil
}
