module example.com/linux

go 1.26.0

// Only Bolt needs the later version. The cases keep the defaults of the oldest Go that Seaworthy supports.
godebug default=go1.24

require (
	go.etcd.io/bbolt v1.5.1
	golang.org/x/sys v0.45.0 // indirect
)
