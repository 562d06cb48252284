package compose

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"chaosctl/internal/sys/container"
)

func (l *loader) mounts(c types.ServiceConfig, model mapping) (all []container.Mount) {
	add := func(key string, m container.Mount, problem string) {
		if problem == "" && m.Kind == container.Bind {
			_, err := os.Stat(m.Source)
			problem, m.Source, m.Required = bindProblem(m.Source), l.relative(m.Source), err == nil
		}
		switch {
		case !filepath.IsAbs(m.Target):
			l.refusef("services."+c.Name+"."+key, "the target %q must be an absolute path", m.Target)
		case problem != "" || slices.Contains(l.Ignore, m.Target):
			l.unsupported(c.Name, key, m.Target, problem)
		default:
			all = append(all, m)
		}
	}
	for _, v := range c.Volumes {
		m, problem := l.volume(v, section(model, "volumes"))
		add("volumes", m, problem)
	}
	for _, text := range c.Tmpfs {
		target, options, _ := strings.Cut(text, ":")
		add("tmpfs", container.Mount{Kind: container.Tmpfs, Target: target, Options: strings.FieldsFunc(options, func(r rune) bool { return r == ',' })}, "")
	}
	addFile := func(key, folder string, f types.FileReferenceConfig) {
		source, isFile := section(model, key, f.Source)["file"].(string)
		problem := ""
		if _, err := os.Stat(source); !isFile || err != nil {
			problem = f.Source + " needs a file that exists; content, environment and external are not supported"
		}
		add(key, container.Mount{Kind: container.Bind, Source: source, Target: inFolder(folder, cmp.Or(f.Target, f.Source)), ReadOnly: true}, problem)
	}
	for _, f := range c.Configs {
		addFile("configs", "/", types.FileReferenceConfig(f))
	}
	for _, f := range c.Secrets {
		addFile("secrets", "/run/secrets", types.FileReferenceConfig(f))
	}
	return all
}

// volume translates an element of volumes, given the declared ones.
func (l *loader) volume(v types.ServiceVolumeConfig, declared mapping) (m container.Mount, problem string) {
	m = container.Mount{Source: v.Source, Target: v.Target, ReadOnly: v.ReadOnly}
	switch v.Type {
	case types.VolumeTypeBind:
		m.Kind = container.Bind
	case types.VolumeTypeTmpfs:
		if m.Kind = container.Tmpfs; v.Tmpfs != nil && v.Tmpfs.Size > 0 {
			m.Options = append(m.Options, fmt.Sprintf("size=%d", v.Tmpfs.Size))
		}
		if v.Tmpfs != nil && v.Tmpfs.Mode > 0 {
			m.Options = append(m.Options, fmt.Sprintf("mode=%o", v.Tmpfs.Mode))
		}
	case types.VolumeTypeVolume:
		options, keys := cmp.Or(v.Volume, &types.ServiceVolumeVolume{}), section(declared, v.Source)
		m.NoCopy = options.NoCopy
		switch _, isDeclared := declared[v.Source]; {
		case v.Source != "" && (!isDeclared || strings.Contains(v.Source, "/") || !filepath.IsLocal(v.Source)):
			problem = "the volume " + v.Source + " must be a name under the top-level key volumes"
		case options.Subpath != "":
			problem = "subpath is not supported"
		case keys["driver_opts"] != nil || keys["driver"] != nil && keys["driver"] != "local":
			problem = "driver and driver_opts of the volume " + v.Source + " are not supported"
		case keys["external"] == true:
			l.notef("the external volume %s is not used: each cluster gets a new one", v.Source)
		}
	default:
		problem = fmt.Sprintf("the type %q is not supported", v.Type)
	}
	return m, problem
}

// bindProblem says why a path of the host cannot be mounted so that changes stay on the node's disk.
func bindProblem(source string) string {
	source = filepath.Clean(source)
	top, _, _ := strings.Cut(strings.TrimPrefix(source, "/"), "/")
	switch info, err := os.Stat(source); {
	case isAmong(filepath.Base(source), "docker.sock podman.sock containerd.sock"):
		return source + " is the socket of Docker or another engine, which would let the service act outside the sandbox"
	case isAmong(source, "/ /run /var/run"), isAmong(top, "proc sys dev") && !strings.HasPrefix(source, "/dev/shm/"):
		return source + " is a part of the running host, which nodes must not see"
	case err == nil && !info.IsDir() && !info.Mode().IsRegular():
		return source + " is a socket, pipe or device of the host"
	}
	return ""
}
