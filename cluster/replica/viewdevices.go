package replica

import (
	"context"
	"iter"
	"slices"

	"skerry/cluster/gentle"
	"skerry/fsm"
)

// Device is a name that has posted, with its resources, sorted.
type Device struct {
	Name      string
	Resources []string
	Received  int64 // of its latest readings and frames, the last, microseconds since 1970 UTC
}

// Devices are the names of all devices with their resources, by name, each as it
// is when its turn comes. A long list takes its time, so that nobody who posts
// notices: the state is held for a small part of it, and the caller's work on what
// it is given counts as part of the list's. It does not rest once ctx is done.
func (v *View) Devices(ctx context.Context) iter.Seq[Device] {
	return v.DevicesAfter(ctx, "", func(string) bool { return true })
}

// DevicesAfter is Devices for the names after one that pick says yes to. pick is called while the
// state is held, and must be quick.
func (v *View) DevicesAfter(ctx context.Context, after string, pick func(device string) bool) iter.Seq[Device] {
	return func(yield func(Device) bool) {
		work := gentle.Begin(ctx, nil)
		var last Device // more of its resources may follow
		at, end := fsm.SeriesName{Device: after + "\x00"}, false
		for !end {
			var whole []Device
			at, end = v.r.inOrder(at, func(id uint32, name fsm.SeriesName) bool {
				if !pick(name.Device) {
					return true
				}
				received, ok := heardOf(v.r.state, id)
				if ok && name.Device != last.Name {
					whole = append(whole, last)
					last = Device{Name: name.Device}
				}
				if ok {
					last.Resources = append(last.Resources, name.Resource)
					last.Received = max(last.Received, received)
				}
				return true
			})
			for _, d := range whole {
				work.Rest()
				if d.Name != "" && !yield(d) {
					return
				}
			}
		}
		if last.Name != "" {
			yield(last)
		}
	}
}

// heardOf is when the latest reading or frame of a series was received; ok is
// false for one whose readings and frames were erased.
func heardOf(s *fsm.State, id uint32) (received int64, ok bool) {
	x, reading := s.Latest(id)
	f, frame := s.LatestFrame(id)
	return max(x.Received, f.Received), reading || frame
}

// Registered is a device of the registry.
func (v *View) Registered(name string) (d fsm.DeviceRecord, ok bool) {
	v.read(func(s *fsm.State) { d, ok = s.Registered(name) })
	return d, ok
}

// RegisteredDevices are the devices of the registry by name. The slice is the
// caller's.
func (v *View) RegisteredDevices() (list []fsm.DeviceRecord) {
	for more, after := true, ""; more; {
		v.read(func(s *fsm.State) {
			page := s.RegisteredAfter(after, latestBatch)
			more, list = len(page) == latestBatch, append(list, page...)
		})
		if more {
			after = list[len(list)-1].Name
		}
	}
	return list
}

// Identity finds the key of an identity and whose it is; ok is false for one
// that has expired by log time.
func (v *View) Identity(identity string) (device string, key fsm.DeviceKey, ok bool) {
	v.read(func(s *fsm.State) { device, key, ok = s.Identity(identity) })
	return device, key, ok
}

// Document is one side of a device's twin.
func (v *View) Document(device string, kind fsm.DocumentKind) (d fsm.Document, ok bool) {
	v.read(func(s *fsm.State) { d, ok = s.Document(device, kind) })
	return d, ok
}

// DocumentDevices are the devices that have a document, by name. The slice is
// the caller's.
func (v *View) DocumentDevices() (names []string) {
	names = append(v.devicesWith(fsm.Desired), v.Reporters()...)
	slices.Sort(names)
	return slices.Compact(names)
}

// Reporters are the devices that have a Reported document, by name. The slice is
// the caller's.
func (v *View) Reporters() []string { return v.devicesWith(fsm.Reported) }

func (v *View) devicesWith(kind fsm.DocumentKind) (names []string) {
	for more, after := true, ""; more; {
		v.read(func(s *fsm.State) {
			page := s.DocumentsAfter(kind, after, latestBatch)
			more, names = len(page) == latestBatch, append(names, page...)
		})
		if more {
			after = names[len(names)-1]
		}
	}
	return names
}

// Registrations are the entries of the resource directory whose time is not
// over, by ID. The slice is the caller's.
func (v *View) Registrations() (list []fsm.Registration) {
	v.read(func(s *fsm.State) { list = s.Registrations() })
	return list
}

// Registration is the entry of the resource directory that has an ID, if its
// time is not over.
func (v *View) Registration(id string) (r fsm.Registration, ok bool) {
	v.read(func(s *fsm.State) { r, ok = s.Registration(id) })
	return r, ok
}

// RegistrationOf is an endpoint's entry in the resource directory, if its time
// is not over.
func (v *View) RegistrationOf(endpoint, sector string) (r fsm.Registration, ok bool) {
	v.read(func(s *fsm.State) { r, ok = s.RegistrationOf(endpoint, sector) })
	return r, ok
}

// EndpointAt is the one endpoint that is registered with a base; "" where there is
// none, or several are.
func (v *View) EndpointAt(base string) (endpoint string) {
	v.read(func(s *fsm.State) { endpoint = s.EndpointAt(base) })
	return endpoint
}

// Lease is who has a name now; ok is false when nobody does.
func (v *View) Lease(name string) (l fsm.Lease, ok bool) {
	v.read(func(s *fsm.State) { l, ok = s.Lease(name) })
	return l, ok
}

// RegistryVersion is Node.RegistryVersion.
func (v *View) RegistryVersion() uint64 { return v.r.Registry.Load() }

// Applied is Node.Applied.
func (v *View) Applied() <-chan struct{} { return v.r.Applied.Next() }
