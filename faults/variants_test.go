package faults_test

import (
	"slices"
	"testing"

	"chaosctl/faults"
	"chaosctl/faults/fault"
)

func TestVariantsSuitThreeNodes(t *testing.T) {
	for _, k := range faults.Builtin() {
		for _, variant := range slices.DeleteFunc(k.Variants, func(v string) bool { return v == "" }) {
			f, err := fault.Parse([]fault.Kind{k}, k.Spec.Name+"("+variant+")")
			if err == nil {
				err = f.CheckNodes(3)
			}
			if err != nil {
				t.Error(err)
			}
		}
	}
}

func TestSilenceIsTheHarsherForm(t *testing.T) {
	for silent, want := range map[string]string{
		"power_cut(torn=true,silent=true)":      "power_cut(torn=true)",
		"reset_connections(node=1,silent=true)": "reset_connections(node=1)",
	} {
		f, err := fault.Parse(faults.Builtin(), silent)
		if milder, ok := f.Milder(); !ok || milder.Brief() != want {
			t.Errorf("%s becomes %s, %v, want %s", silent, milder.Brief(), err, want)
		}
	}
}

func TestMilderPowerCuts(t *testing.T) {
	f, err := fault.Parse(faults.Builtin(), "power_cut(torn=appends)")
	var got []string
	for ok := err == nil; ok; f, ok = f.Milder() {
		got = append(got, f.Brief())
	}
	if want := []string{"power_cut(torn=appends)", "power_cut(torn=true)", "power_cut"}; !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}
