package linux

import (
	"crypto/sha256"
	"math/rand"
	"os"
	"runtime"
	"slices"
	"sync"
)

// The compiler cannot leave out what is stored here.
var (
	discarded []byte
	rounds    int
)

func recovered(run func()) (value any) {
	defer func() { value = recover() }()
	run()
	return nil
}

func depthOf(levels int) int {
	if levels == 0 {
		return 0
	}
	return 1 + depthOf(levels-1)
}

func drawAfterSeed() int {
	rand.Seed(7)
	return rand.Int()
}

func init() {
	group("runtime",
		Case{"GOOS", func() any { return runtime.GOOS }},
		Case{"Seed since Go 1.24", func() any { return drawAfterSeed() == drawAfterSeed() }},
		Case{"Seed before Go 1.24", func() any {
			check(os.Setenv("GODEBUG", "randseednop=0"))
			defer os.Unsetenv("GODEBUG")
			return list(drawAfterSeed(), drawAfterSeed(), rand.Perm(5))
		}},
		Case{"recursion", func() any { return depthOf(50_000) }},
		Case{"recover", func() any {
			var missing *[4]int
			return list(recovered(func() { missing[1]++ }), recovered(func() { rounds = 1 / depthOf(0) }))
		}},
		Case{"a finalizer", func() any {
			done := make(chan bool, 1)
			runtime.SetFinalizer(new([99]int), func(*[99]int) { done <- true })
			for len(done) == 0 {
				runtime.GC()
			}
			return <-done
		}},
		Case{"select is fair", func() any {
			closed := make(chan int)
			close(closed)

			first := 0
			for range 20_000 {
				select {
				case <-closed:
					first++
				case <-closed:
				}
			}
			return 9_000 < first && first < 11_000
		}},
		Case{"a long hash", func() any { return sha256.Sum256(make([]byte, 3<<20)) }},
		Case{"sorts among collections", func() any {
			var medians [3]float64
			var sorters sync.WaitGroup
			for index := range medians {
				sorters.Add(1)
				go func() {
					defer sorters.Done()
					medians[index] = medianOf(rand.New(rand.NewSource(int64(index))))
				}()
			}

			sorters.Wait()
			return medians
		}},
	)
}

func medianOf(source *rand.Rand) float64 {
	var numbers []float64
	for range 150_000 {
		numbers = append(numbers, source.Float64())
		discarded = make([]byte, 100)
	}
	slices.Sort(numbers)
	return numbers[len(numbers)/2]
}
