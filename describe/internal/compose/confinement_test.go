package compose_test

import (
	"slices"
	"testing"

	"chaosctl/cluster/process/container"
	"chaosctl/describe/internal/compose"
)

func TestIgnoredCapAddKeepsDefaultCapabilities(t *testing.T) {
	for keys, dropped := range map[string][]string{
		"cap_drop: [ALL], cap_add: [SYS_ADMIN, CHOWN]": slices.DeleteFunc(container.Capabilities(), func(name string) bool { return name == "CHOWN" }),
		"cap_drop: [ALL], cap_add: [SYS_ADMIN]":        container.Capabilities(),
		"cap_drop: [ALL], cap_add: [ALL]":              nil,
		"cap_drop: [KILL], cap_add: [ALL]":             {"KILL"},
	} {
		p := load(t, compose.Options{Ignore: []string{"cap_add"}}, "services: {a: {image: x, "+keys+"}}")
		equal(t, dropped, p.Service("a").Container.DroppedCapabilities)
	}
}
