package main

import "regexp"

// knownDifference is a difference that docs/reference/containers.md lists.
type knownDifference struct {
	name    string // in bold on that page
	pattern string // for difference.String, after the service; it pins the values, so that it hides nothing else
}

func knownDifferences() []knownDifference {
	return []knownDifference{
		{"Seccomp", `Seccomp.*: Docker "2", chaosctl "0"`},
		{"Devices", `Cap(Eff|Bnd) mknod.*: Docker "true", chaosctl "false"`},
		{"Added variables", `variable (PYTHONUNBUFFERED|ANTITHESIS_SDK_LOCAL_OUTPUT).*: Docker "\(absent\)", chaosctl ".+"`},
		{"Stopped services", `resolves while it is down: Docker "false", chaosctl "true"`},
		{"Early checks", `checked before the interval: Docker "\(absent\)", chaosctl "true"`},
		{"Mode of a tmpfs", `file /fast at the end: Docker "\d+:0 755 .+", chaosctl "(1000:0 770|0:0 1777) .+"`},
		{"Host name", `host name.*: Docker "the id of the container", chaosctl "[a-d]"`},
		{"Reverse lookups", `reverse lookup .*: Docker "p\d.+", chaosctl "[a-d]\."`},
	}
}

// knownAs returns the name of a known difference, or "".
func (d difference) knownAs() string {
	for _, known := range knownDifferences() {
		if regexp.MustCompile(`^\w+/(` + known.pattern + `)$`).MatchString(d.String()) {
			return known.name
		}
	}
	return ""
}
