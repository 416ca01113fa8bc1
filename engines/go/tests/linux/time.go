package linux

import (
	"context"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// No result depends on how fast the machine is: a case waits for what must come, and demands only lower bounds of times.
const moment = 2 * time.Millisecond

// hasValue reports whether a channel can be read now.
func hasValue[T any](channel <-chan T) bool {
	select {
	case <-channel:
		return true
	default:
		return false
	}
}

// isLate returns a case that reports whether a wait for a moment takes longer than that.
func isLate(name string, wait func()) Case {
	return Case{name, func() any {
		start := time.Now()
		wait()
		return list(time.Since(start) > moment, time.Now().After(start.Add(moment)), time.Until(start.Add(moment)) < 0)
	}}
}

func expiredTimer() *time.Timer {
	timer := time.NewTimer(moment)
	time.Sleep(2 * moment)
	return timer
}

func init() {
	group("time",
		isLate("Sleep", func() { time.Sleep(moment) }),
		isLate("After", func() { <-time.After(moment) }),
		isLate("Tick", func() { <-time.Tick(moment) }),
		isLate("sleep until a deadline", func() { time.Sleep(time.Until(time.Now().Add(moment))) }),
		isLate("Reset", func() {
			timer := time.NewTimer(time.Hour)
			timer.Reset(moment)
			<-timer.C
		}),
		isLate("context", func() {
			limited, cancel := context.WithTimeout(context.Background(), moment)
			defer cancel()
			<-limited.Done()
		}),
		isLate("nanosleep", func() {
			for span := syscall.NsecToTimespec(int64(moment)); syscall.Nanosleep(&span, nil) == syscall.EINTR; {
			}
		}),
		Case{"two readings", func() any {
			first := time.Now()
			discarded = make([]byte, 1<<20)
			second := time.Now()
			return list(second.After(first), second.Equal(first), second.UnixNano() == first.UnixNano())
		}},
		Case{"readings never go back", func() any {
			for range 20_000 {
				if last := time.Now(); time.Now().Before(last) {
					return false
				}
			}
			return true
		}},
		Case{"arithmetic is exact", func() any {
			now := time.Now()
			return list(now.Add(moment).Sub(now), now.Round(0).Equal(now), time.Until(now.Add(moment)) <= moment)
		}},
		Case{"gettimeofday", func() any {
			var value syscall.Timeval
			check(syscall.Gettimeofday(&value))
			return time.Since(time.Unix(value.Unix())).Abs() < time.Minute
		}},
		Case{"Stop after expiry", func() any {
			timer := expiredTimer()
			return list(timer.Stop(), hasValue(timer.C), len(timer.C), cap(timer.C))
		}},
		Case{"Reset after expiry", func() any {
			timer := expiredTimer()
			return list(timer.Reset(time.Hour), hasValue(timer.C))
		}},
		Case{"a negative timer", func() any { return (<-time.After(-1)).IsZero() }},
		Case{"the longest timer", func() any { return hasValue(time.After(time.Until(time.Now().AddDate(999, 0, 0)))) }},
		Case{"LoadLocation", func() any { return time.Unix(1720000000, 0).In(must(time.LoadLocation("Europe/Paris"))) }},
	)

	group("polling",
		isLate("Now", func() {
			for end := time.Now().Add(moment); !time.Now().After(end); {
			}
		}),
		isLate("UnixMilli", func() {
			for end := time.Now().Add(2 * moment).UnixMilli(); time.Now().UnixMilli() <= end; {
			}
		}),
		isLate("a timer", func() {
			for timer := time.After(moment); !hasValue(timer); {
			}
		}),
		isLate("TryLock", func() {
			var mutex sync.Mutex
			mutex.Lock()
			for time.AfterFunc(moment, mutex.Unlock); !mutex.TryLock(); {
			}
		}),
		isLate("Gosched", func() {
			var isSet atomic.Bool
			for time.AfterFunc(moment, func() { isSet.Store(true) }); !isSet.Load(); {
				runtime.Gosched()
			}
		}),
		isLate("a counted atomic under a lock", func() {
			var mutex sync.Mutex
			var isSet atomic.Bool
			mutex.Lock()
			defer mutex.Unlock()
			for time.AfterFunc(moment, func() { isSet.Store(true) }); !isSet.Load(); {
				rounds++
			}
		}),
		isLate("a file", func() {
			time.AfterFunc(moment, func() { check(os.Mkdir("ready", 0o700)) })
			for err := os.ErrNotExist; err != nil; {
				_, err = os.Stat("ready")
			}
		}),
		isLate("two goroutines that wake each other", func() {
			ball := make(chan int)
			defer close(ball)
			go func() {
				for range ball {
				}
			}()
			for timer := time.After(moment); !hasValue(timer); {
				ball <- 1
			}
		}),
	)
}
