module seaworthy/examples/etcd

go 1.26

require (
	// The library under test.
	go.etcd.io/raft/v3 v3.7.0
	// The encoding of its messages.
	google.golang.org/protobuf v1.36.11
	seaworthy v0.0.0
)

replace seaworthy => ../../go
