// Package server connects an unchanged main package to the simulator. Seaworthy adds its import when it builds a server; your
// code never needs it.
package server

import _ "seaworthy/internal/process" // It takes over the start of the program.
