// Package demo shows a whole site at work on one machine, and proves at the end
// that it kept its promise.
//
// It starts the nodes as child processes, lets simulated sensors post to all of
// them over CoAP, a camera watch a cold room, and a task count, and on
// request kills the leader with -9 again and again. The sensors keep a ledger of
// what was acknowledged. At the end the history of every node is read back and
// held against it: nothing acknowledged may be missing, nothing may be there
// twice, and the bucket must have it all.
//
// The cold room warms up whenever the camera sees somebody in it. The devices first send what
// they kept of the hour before, so that the page in a browser shows this from the start.
package demo
