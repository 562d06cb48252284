package system_test

import (
	"encoding/json"
	"reflect"
	"testing"

	"chaosctl/cluster/system"
	"chaosctl/metrics/history"
)

// A trait that Kind.Traits or Expectations.SetTraits forgets would be false without any error.
func TestEveryTraitReachesTheStoredHistory(t *testing.T) {
	t.Parallel()
	for _, trait := range reflect.VisibleFields(reflect.TypeFor[history.Traits]()) {
		var kind system.Kind
		var sent, stored, want history.Expectations
		for _, holder := range []any{&kind, &want} {
			field := reflect.ValueOf(holder).Elem().FieldByName(trait.Name)
			if field.Kind() != reflect.Bool {
				t.Fatalf("%T has no boolean field %s", holder, trait.Name)
			}
			field.SetBool(true)
		}
		sent.SetTraits(kind.Traits())
		encoded, err := json.Marshal(sent)
		if err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(encoded, &stored); err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(stored, want) {
			t.Errorf("a system with only %s is stored as %s", trait.Name, encoded)
		}
	}
}
