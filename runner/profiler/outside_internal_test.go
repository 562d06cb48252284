package profiler

import "testing"

func TestFilesOfAContainersStartAreNoData(t *testing.T) {
	t.Parallel()
	for path, want := range map[string]bool{
		"/run/containers/bundle/hosts":           true,
		"/run/containers/bundle/rootfs/dev/null": true,
		"/run/containers/617c658c/started":       true,
		"/run/containers.db":                     false,
		"/run/app/rows":                          false,
	} {
		if got := isOfRuntime(path); got != want {
			t.Errorf("isOfRuntime(%q) = %v, want %v", path, got, want)
		}
	}
}
