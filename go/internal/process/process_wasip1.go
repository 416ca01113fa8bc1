package process

import _ "unsafe" // for go:linkname

// Seaworthy adds what this file names of the package runtime when it builds the program.

// The linker gives this value to the runtime's variable.
//
//go:linkname inPlaceOfInits runtime.simInPlaceOfInits
var inPlaceOfInits = prepare

//go:linkname runInits runtime.simRunInits
func runInits(arguments, environment []string)

//go:linkname runMain runtime.simRunMain
func runMain()

// large is never called. It asks the engine for more memory at the start: see src/engine/memory.rs.
//
//go:wasmexport large
func large() {}
