package effects

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"

	"chaosctl/metrics/history"
)

// attempt is an attempt of an operation, with the facts in its Data.
type attempt struct {
	history.Operation

	steps   int // that it has begun
	isRetry bool
	numbers map[string]float64 // in its requests, by their paths
}

func newAttempt(op history.Operation) attempt {
	a := attempt{Operation: op, numbers: map[string]float64{}}
	var data map[string]any
	_ = json.Unmarshal([]byte(op.Data), &data) // without it, the operation has one step and no numbers
	steps, _ := data["steps"].([]any)
	a.steps = max(1, len(steps))
	a.isRetry = data["attempts"] != nil
	delete(data, "attempts")
	delete(data, "key")
	a.addNumbers("", data, regexp.MustCompile(`\d+(\.\d+)?`))
	return a
}

func (a attempt) isAcknowledged() bool { return a.Outcome == history.OK }

// isDeclined reports whether the application has refused the attempt for a reason of its own, such as a lack of money.
func (a attempt) isDeclined() bool { return !a.isAcknowledged() && !a.IsServerError() }

// addNumbers leaves out the responses, which an attempt that has failed does not have.
func (a attempt) addNumbers(path string, value any, number *regexp.Regexp) {
	switch v := value.(type) {
	case float64:
		a.numbers[path] = v
	case string:
		for i, text := range number.FindAllString(v, -1) {
			a.numbers[fmt.Sprint(path, "#", i)], _ = strconv.ParseFloat(text, 64) // it has only digits
		}
	case []any:
		for i, element := range v {
			a.addNumbers(fmt.Sprint(path, ".", i), element, number)
		}
	case map[string]any:
		for name, element := range v {
			if name != "response" {
				a.addNumbers(path+"."+name, element, number)
			}
		}
	}
}
