//go:build !wasip1

package process

func runInits(arguments, environment []string) {}
func runMain()                                 {}
