package reproducer_test

import (
	"slices"
	"testing"

	"chaosctl/faults"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/runner/reproducer"
	"chaosctl/runner/schedule"
)

func shopRoles() history.Roles {
	return history.Roles{{Name: "api", Count: 2, Serves: true}, {Name: "db", Count: 1}, {Name: "bank", Count: 1, External: true}}
}

func shopKinds() []fault.Kind { return fault.WithRoles(faults.Builtin(), shopRoles()) }

func shopCase(t *testing.T, text string) reproducer.Case {
	t.Helper()
	s, err := schedule.Parse(shopKinds(), text)
	if err != nil {
		t.Fatal(err)
	}
	return reproducer.NewCase(s, settings())
}

func schedulesOf(variations []reproducer.Variation) (texts []string) {
	for _, v := range variations {
		texts = append(texts, v.Schedule().Brief())
	}
	return texts
}

func TestNumbersBecomeRoles(t *testing.T) {
	for text, want := range map[string]string{
		"kill(node=2)":                     "kill(node=db)",
		"kill(node=1) then kill(node=0+2)": "kill(node=api/2) then kill(node=api/1+db)",
		"partition(nodes=0,port=80)":       "partition(nodes=api/1,port=80)",
		"drop_acks(node=api,peers=3)":      "drop_acks(node=api,peers=bank)",
	} {
		if got := shopCase(t, text).WithRoles(shopRoles()).Schedule().Brief(); got != want {
			t.Errorf("%s becomes %s, want %s", text, got, want)
		}
	}
	if _, err := fault.Parse(shopKinds(), "kill(node=api/3)"); err == nil {
		t.Error("a role of two nodes has a third one")
	}
}

func TestNumberMayHaveMeantEachRole(t *testing.T) {
	readings, isComplete := shopCase(t, "kill(node=1)").Readings(shopRoles())
	if got := schedulesOf(readings); !isComplete || !slices.Equal(got, []string{"kill(node=db)"}) {
		t.Errorf("the readings are %q, complete: %v", got, isComplete)
	}
	if readings, _ := shopCase(t, "kill(node=db)").Readings(shopRoles()); len(readings) > 0 {
		t.Errorf("a role has the readings %q", schedulesOf(readings))
	}
}

func TestFaultAtSeveralRolesSplitsIntoOneForEach(t *testing.T) {
	c := shopCase(t, "kill(node=all)")
	c.Nodes = shopRoles().Size()
	var got []string
	for _, one := range c.AtEachRole(shopRoles()) {
		got = append(got, one.WithRoles(shopRoles()).Schedule().Brief())
	}
	if want := []string{"kill(node=api/1+api/2)", "kill(node=db)"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestVariationsGiveARequestTheOtherOutcomes(t *testing.T) {
	var names, ofSubstitutes []string
	for _, v := range shopCase(t, `drop_acks(request="COMMIT",count=1,for=1s)`).Variations(shopKinds(), "") {
		switch request := v.Faults()[0].Param("request"); {
		case v.IsOfSubstitutes && request == "*":
			ofSubstitutes = append(ofSubstitutes, v.Name)
		case !v.IsOfSubstitutes && request == "COMMIT":
			names = append(names, v.Name)
		default:
			t.Errorf("%s aims at %s", v.Name, request)
		}
	}
	const late = "if the request arrives late"
	if !slices.Contains(names, late) || !slices.Contains(ofSubstitutes, late) {
		t.Errorf("no late request among %q, or among %q", names, ofSubstitutes)
	}
	if slices.Contains(names, "if the response is lost") || slices.Contains(names, "after an HTTP error") {
		t.Errorf("the outcome of the case, or one that SQL cannot have, is among %q", names)
	}
}
