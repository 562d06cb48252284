package history_test

import (
	"bytes"
	"math"
	"reflect"
	"testing"

	"chaosctl/metrics/history"
)

func TestVersionsAreStored(t *testing.T) {
	h := history.History{Operations: []history.Operation{{Version: math.MaxInt64}, {}}}
	for version := range int64(3) { // the rows differ in nothing else
		h.Observations = append(h.Observations, history.Observation{Rows: []history.Row{{Key: "k", Version: version}}})
	}
	var file bytes.Buffer
	if err := history.Encode(&file, history.CycleInfo{}, &h); err != nil {
		t.Fatal(err)
	}
	if _, got, err := history.Decode(&file); err != nil || !reflect.DeepEqual(got, h) {
		t.Errorf("got %+v, %v", got, err)
	}
}
