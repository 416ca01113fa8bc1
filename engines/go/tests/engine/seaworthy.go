//go:build wasip1

package main

import "seaworthy/internal/host"

type disk struct{}

func (disk) Save() { flush() }

func flush() {
	host.Point() // line flushes
}
