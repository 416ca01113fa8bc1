package node

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestTheScannerAgreesWithEncodingJSON(t *testing.T) {
	for line, isFrequent := range map[string]bool{
		`{"slot":4,"now":18446744073709551615,"event":"timer","timer":"batch"}`:             true,
		`{"from":5,"message":{"success":true,"index":6,"type":"A","term":4,"body":"eA=="}}`: true,
		`{"write":9,"index":12,"command":""}`:                                               true,
		`{"now":18446744073709551616}`:                                                      false,
		`{"slot": 4}`:                                                                       false,
		`{"slot":4}}`:                                                                       false,
		`{"event":"t\u0069ck"}`:                                                             false,
		`{"message":{"own":{"term":7},"body":null}}`:                                        false,
		`{"slot":4,"among":[1]}`:                                                            false,
	} {
		if new(eventFields).scan([]byte(line)) != isFrequent {
			t.Errorf("%s takes the wrong path", line)
		}

		variants := []string{line}
		for i := range line {
			variants = append(variants, line[:i], line[:i]+line[i+1:])
		}
		for _, variant := range variants {
			var got, want eventFields
			isRead := got.decode([]byte(variant)) == nil
			isValid := json.Unmarshal([]byte(variant), &want) == nil
			if isRead != isValid || !reflect.DeepEqual(got, want) {
				t.Errorf("%s gives %+v instead of %+v", variant, got, want)
			}
		}
	}
}
