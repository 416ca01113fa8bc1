// A small program with an inlined call. Tests know its lines by their numbers.
package main

type store struct{ total int }

func (s *store) add(amount int) {
	s.total += amount
}

var global store

func main() {
	global.add(2)
	println(global.total)
}
