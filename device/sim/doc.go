// Package sim simulates sensors. Seeded, they measure
// believable values (daily curves, slow noise, the fixed resolution of a real
// sensor) and behave as devices do: some clocks are set to the wrong
// zone, or missing; some readings are posted alone, some in
// packs; radios drop out and come back with what was kept meanwhile; answers
// get lost and messages come twice.
//
// The first device is in a cold room, which warms up whenever somebody comes in. Visits says
// when that is.
//
// What each device sent, and what was answered, stands in a device.Ledger. Every
// reading is unique: by the time of its clock, which never stands still, or as a
// counter's value where there is no clock.
package sim
