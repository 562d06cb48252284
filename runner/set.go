package runner

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/xrash/smetrics"

	"chaosctl/cluster/system"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/stdlib/each"
)

// SystemSettings returns the value of every setting of a system: the one that is set, or else its default. The error joins a
// *FieldError for each key or value that the system does not accept.
func SystemSettings(service system.Kind, set map[string]string) (map[string]string, error) {
	values := map[string]string{}
	for _, s := range service.Settings {
		values[s.Name] = s.Default
	}
	v := validation{}
	for _, key := range slices.Sorted(maps.Keys(set)) {
		i := slices.IndexFunc(service.Settings, func(s system.Setting) bool { return s.Name == key })
		if i < 0 {
			v.check(false, "set", "%s has no setting %q: %s", service.Name, key, suggestSetting(service, key))
			continue
		}
		shown := set[key]
		if service.Settings[i].Secret {
			shown = secret.Marker
		}
		accepted := service.Settings[i].Values
		v.check(accepted == nil || slices.Contains(accepted, set[key]), "set", "%s=%q must be one of %s", key, shown, strings.Join(accepted, ", "))
		if s := service.Settings[i]; s.Max > 0 {
			n, err := strconv.Atoi(set[key])
			v.check(err == nil && strconv.Itoa(n) == set[key] && s.Min <= n && n <= s.Max, "set", "%s=%q must be a number from %d to %d", key, shown, s.Min, s.Max)
		}
		values[key] = set[key]
	}
	return values, errors.Join(v.errs...)
}

func suggestSetting(service system.Kind, key string) string {
	names := each.Map(service.Settings, func(s system.Setting) string { return s.Name })
	if len(names) == 0 {
		return "it has none; a description declares them under vars"
	}
	distance := func(name string) int { return smetrics.WagnerFischer(strings.ToLower(key), name, 1, 1, 1) }
	if nearest := slices.MinFunc(names, func(a, b string) int { return distance(a) - distance(b) }); distance(nearest) <= max(1, len(key)/2) {
		return fmt.Sprintf("did you mean %s?", nearest)
	}
	return "use " + strings.Join(names, ", ")
}
