//go:build !seaworthy_linux

package linux

// Signal does nothing outside the simulator.
func Signal(number int) {}

// Provide does nothing outside the simulator.
func Provide(name, text string) {}

// MountProvided does nothing outside the simulator.
func MountProvided() {}
