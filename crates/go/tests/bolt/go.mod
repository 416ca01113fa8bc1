module example.com/bolt

go 1.26.0

require (
	go.etcd.io/bbolt v1.5.1
	golang.org/x/sys v0.45.0 // indirect
)
