package lab

import (
	"bytes"
	"encoding/gob"
	"reflect"
	"testing"
)

type entry struct{ Term, hidden int }

type sent struct {
	Term, Zero int
	Empty, Log []entry
	Inner      *entry
	Only       string
	hidden     int
}

type other struct {
	Log   []struct{ Term int64 }
	Zero  int
	Term  *int
	Empty []entry
}

func TestMergingGivesWhatGobGives(t *testing.T) {
	value := &sent{Term: 1, Empty: []entry{}, Log: []entry{{Term: 2}}, Inner: &entry{3, 4}, Only: "x", hidden: 5}
	for _, target := range []func() any{
		func() any { return new(sent) },
		func() any { return &sent{Term: 7, Zero: 8, Empty: []entry{{}}} },
		func() any { inner := &sent{Zero: 8}; return &inner },
		func() any { return &other{Zero: 8} },
	} {
		var data bytes.Buffer
		expected, found := target(), target()
		if gob.NewEncoder(&data).Encode(&value) != nil || gob.NewDecoder(&data).Decode(expected) != nil {
			t.Fatal("gob refuses the value")
		}
		if mergeLikeGob(reflect.ValueOf(found), reflect.ValueOf(&value)); !reflect.DeepEqual(found, expected) {
			t.Errorf("found %+v, expected %+v", found, expected)
		}
	}
}
