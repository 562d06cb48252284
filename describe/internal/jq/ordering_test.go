package jq_test

import (
	"errors"
	"reflect"
	"testing"

	"chaosctl/describe/internal/jq"
)

func TestStrictProgramRefusesAnOrderOfTypes(t *testing.T) {
	t.Parallel()
	for program, input := range map[string]string{
		`. >= 0`:                          `"-183\n203"`,
		`all(.[]; 0 <= .balance)`:         `[{"balance": "-5.00"}]`,
		`def some: .items > 0; some`:      `{"items": []}`,
		`if true then {a: (. < 5)}.a end`: `{"count": 1}`,
		`.misspelt < 1`:                   `{"count": 3}`,
		`map(.misspelt) | max <= 1`:       `[{"count": 3}]`,
		`.spent <= .limit`:                `{}`,
		`.ended >= "2020"`:                `{"ended": null}`,
		`. > -1`:                          `""`,
	} {
		got, err := jq.CompileStrict(program).Run(t.Context(), input, nil)
		if !errors.Is(err, jq.ErrUnlikeTypes) {
			t.Errorf("%s on %s: got %v and the error %v", program, input, got, err)
		}
	}
}

func TestStrictProgramKeepsOtherComparisons(t *testing.T) {
	t.Parallel()
	const program = `.[] as $a | $a < .[], $a <= .[], $a > .[], .[] >= .[], nan < 1, [path(.[] | select(. > $a))]`
	for _, input := range []string{`[-1, 0, 0.5, 12345678901234567890123]`, `["a", "b", ""]`, `[[1], [2], []]`} {
		want, err := jq.Compile(program).Run(t.Context(), input, nil)
		if err != nil {
			t.Fatal(err)
		}
		got, err := jq.CompileStrict(program).Run(t.Context(), input, nil)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v and the error %v, want %v", input, got, err, want)
		}
	}
}
