package main

import (
	"bufio"
	"os"
	"os/exec"
	"strings"
	"testing"

	"skerry/cmd/skerry/site"
)

func TestAnAgentOutlivesTheReaderOfItsLog(t *testing.T) {
	free, err := site.FreeAddresses(1)
	if err != nil {
		t.Fatal(err)
	}
	at := free[0]
	node := exec.CommandContext(t.Context(), "skerry", "agent", "--dev", "--name", "n1", "--data", t.TempDir(),
		"--http", at.HTTP, "--coap", at.CoAP, "--cluster", at.Cluster, "--gossip", at.Gossip)
	log, err := node.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(log); lines.Scan() && !strings.Contains(lines.Text(), "takes part"); {
		t.Log(lines.Text())
	}
	_ = log.Close()
	_ = node.Process.Signal(os.Interrupt) // it logs that it stops
	if err := node.Wait(); err != nil {
		t.Errorf("it ends with %v, want a clean stop", err)
	}
}
