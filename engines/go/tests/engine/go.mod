// The path lets this module import seaworthy/internal/host.
module seaworthy/enginetest

go 1.24

require seaworthy v0.0.0

replace seaworthy => ../../../../go
