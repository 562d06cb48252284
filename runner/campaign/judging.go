package campaign

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
)

// onlyJudgingChanged is the repeat.Task.Weakening of a replay whose service is still the one that has failed.
const onlyJudgingChanged = "the system guarantees less, or is judged differently: only parts of its description that judge it have changed, which is no fix"

// These match the path of a value in a description, such as "roles/worker/restarts/". All other values make up the service. That
// includes the requests of its clients, because a fix may ask for a quorum read, or add an idempotency key.
var (
	// neutralKey affects neither the service nor the verdict of a replay. Vars count by their values.
	neutralKey = regexp.MustCompile(`^(name|version|known|regressions|traffic|vars)/`)
	judgingKey = regexp.MustCompile(`^(` + strings.Join([]string{
		`guarantees|invariants|drivers|log|placement|defaults|faults`,
		`(node|roles/[^/]+)/(restarts|trusted|optional|external|holds_data|serves|group|needs_peers|ready_timeout)`,
		`client/(routing|timeout)|watch/delivery`,
		`(write|read|read_all|delete|swap|(operations|queue|watch|lock)/[^/]+)(/steps)?(/\d+)?/` +
			`(ok|refused|not_found|mismatch|too_old|unknown|expect|always|result|timeout|weight|read_only)`,
	}, "|") + `)/`)
	// quorumKey also configures a service whose templates use the quorum.
	quorumKey = regexp.MustCompile(`^(guarantees/copies|defaults/quorum\w*)/`)
)

// descriptionParts has the values of a description and its settings, one on each line. Comments and the order of keys do not show.
type descriptionParts struct{ service, judging string }

// splitDescription separates what runs from what judges it. A setting judges if only judging parts use it.
func splitDescription(definition string, settings map[string]string) descriptionParts {
	var root any
	if err := yaml.Unmarshal([]byte(strings.TrimPrefix(definition, "\ufeff")), &root); err != nil {
		root = definition // then each change counts as one of the service
	}
	usesQuorum := strings.Contains(definition, ".Quorum")
	var service, judging strings.Builder
	visitValues("", root, func(path string, value any) {
		line := fmt.Sprintln(strings.TrimSuffix(path, "request/"), value) // a string is short for a section with this key
		switch {
		case neutralKey.MatchString(path):
		case !judgingKey.MatchString(path), usesQuorum && quorumKey.MatchString(path):
			service.WriteString(line)
		default:
			judging.WriteString(line)
		}
	})
	parts := descriptionParts{service.String(), judging.String()}
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		use := ".Vars." + name
		line := fmt.Sprintln(name, settings[name])
		if strings.Contains(parts.judging, use) && !strings.Contains(parts.service, use) {
			parts.judging += line
		} else {
			parts.service += line
		}
	}
	return parts
}

func visitValues(path string, value any, visit func(path string, value any)) {
	switch v := value.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			visitValues(path+key+"/", v[key], visit)
		}
	case []any:
		for i, element := range v {
			visitValues(fmt.Sprint(path, i, "/"), element, visit)
		}
	default:
		visit(path, value)
	}
}

// hasOnlyJudgingChanged reports whether a replay runs the service of its stored campaign, and judges it differently.
func hasOnlyJudgingChanged(stored, replay *Plan) bool {
	before := splitDescription(stored.Definition, publicSettings(stored))
	now := splitDescription(replay.Definition, publicSettings(replay))
	hasSameService := before.service == now.service && stored.Compose == replay.Compose && stored.Upgrade == replay.Upgrade
	return before.judging != now.judging && hasSameService && len(changedInputs(stored, replay)) == 0
}
