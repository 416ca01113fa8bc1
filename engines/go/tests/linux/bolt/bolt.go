//go:build seaworthy

// Package bolt commits transactions to Bolt, and checks at each start that the database has exactly what they wrote.
package bolt

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"

	"go.etcd.io/bbolt"
	"seaworthy/sim"
)

const keys = 24

var bucketName = []byte("values")

// Bugs are the ways in which [Run] can lose a transaction.
var Bugs = []sim.Bug{
	{Name: "no_sync", Description: "Bolt has the option NoSync."},
	{Name: "no_sync_at_start", Description: "The program does not sync what a killed process has left."},
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// changes calls set for each change of the transaction with this number. A nil value removes its key.
func changes(number uint64, set func(key byte, value []byte)) {
	random := rand.New(rand.NewPCG(number, 0))
	for range 1 + random.IntN(4) {
		var value []byte
		if size := [...]int{0, 10, 300, 2000, 9000}[random.IntN(5)]; size > 0 {
			value = bytes.Repeat([]byte{byte(number)}, size)
		}
		set(byte(random.IntN(keys)), value)
	}
}

// create gives a new database its name only once it is complete: Bolt's README warns of a loss of power before that.
func create() {
	check(os.RemoveAll("new"))
	db, err := bbolt.Open("new", 0o600, nil)
	check(err)
	check(db.Close())
	check(os.Rename("new", "db"))
	syncPath(".")
}

func syncPath(path string) {
	file, err := os.Open(path)
	check(err)
	check(file.Sync())
	check(file.Close())
}

func open(node sim.Node) *bbolt.DB {
	_, err := os.Stat("db")
	if err != nil {
		create()
	}

	// After a kill, the last transaction may not be durable, and the next one overwrites pages of the one before it.
	if err == nil && node.Bug != "no_sync_at_start" {
		syncPath("db")
	}

	db, err := bbolt.Open("db", 0o600, &bbolt.Options{NoSync: node.Bug == "no_sync", NoFreelistSync: rand.IntN(2) == 0})
	check(err)
	return db
}

// verify compares the database with its transactions. The store of the package sim stands for a client's memory.
func verify(tx *bbolt.Tx) error {
	var committed, found uint64
	if stored := sim.Read("committed"); stored != nil {
		sim.Decode(stored, &committed)
	}
	bucket := tx.Bucket(bucketName)
	if bucket != nil {
		found = bucket.Sequence()
	}
	if found < committed {
		return fmt.Errorf("Bolt has lost a transaction: it has %d of %d", found, committed)
	}

	var expected [keys][]byte
	for number := range found {
		changes(number+1, func(key byte, value []byte) { expected[key] = value })
	}
	for key, value := range expected {
		if bucket != nil && !bytes.Equal(bucket.Get([]byte{byte(key)}), value) {
			return fmt.Errorf("Bolt has a wrong value for key %d after transaction %d", key, found)
		}
	}
	return <-tx.Check()
}

func commit(db *bbolt.DB) (number uint64) {
	check(db.Update(func(tx *bbolt.Tx) error {
		bucket, err := tx.CreateBucketIfNotExists(bucketName)
		check(err)
		number, err = bucket.NextSequence()

		changes(number, func(key byte, value []byte) {
			if value == nil {
				check(bucket.Delete([]byte{key}))
			} else {
				check(bucket.Put([]byte{key}, value))
			}
		})
		return err
	}))
	return number
}

// Run checks the database, and then commits transactions for ever.
func Run(node sim.Node) {
	db := open(node)
	check(db.View(verify))

	for {
		sim.Write(sim.Put("committed", sim.Encode(commit(db))))
	}
}
