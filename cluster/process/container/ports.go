package container

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// ExposedPorts returns the TCP ports that an unpacked image declares.
func ExposedPorts(image string) (ports []string, err error) {
	var file struct {
		Config struct{ ExposedPorts map[string]struct{} }
	}
	err = readJSON(filepath.Join(image, ConfigFile), &file)
	for _, text := range slices.Sorted(maps.Keys(file.Config.ExposedPorts)) {
		if port, protocol, _ := strings.Cut(text, "/"); protocol == "" || protocol == "tcp" {
			ports = append(ports, port)
		}
	}
	return ports, err
}
