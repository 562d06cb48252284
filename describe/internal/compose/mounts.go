package compose

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"chaosctl/cluster/process/container"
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
	inlineSize := 0
	addFile := func(key, folder string, f types.FileReferenceConfig) {
		m, problem := fileMount(f, section(model, key, f.Source))
		m.Target = inFolder(folder, cmp.Or(f.Target, f.Source))
		m.File.IsSecret = m.Kind == container.Inline && key == "secrets"
		inlineSize += len(m.File.Content)
		if m.Kind == container.Inline && inlineSize > maxInlineSize {
			problem = fmt.Sprintf("the inline files of a service may have %d KiB: move %s into a file", maxInlineSize>>10, f.Source)
		}
		add(key, m, problem)
	}
	for _, f := range c.Configs {
		addFile("configs", "/", types.FileReferenceConfig(f))
	}
	for _, f := range c.Secrets {
		addFile("secrets", "/run/secrets", types.FileReferenceConfig(f))
	}
	return all
}

// maxInlineSize leaves the settings of a container room in one environment variable.
const maxInlineSize = 64 << 10

// fileMount translates a config or a secret, given its declaration.
func fileMount(f types.FileReferenceConfig, declared mapping) (m container.Mount, problem string) {
	if source, isFile := declared["file"].(string); isFile {
		if _, err := os.Stat(source); err != nil {
			problem = f.Source + " needs a file that exists"
		}
		return container.Mount{Kind: container.Bind, Source: source, ReadOnly: true}, problem
	}
	content, isGiven := cmp.Or(declared[types.SecretConfigXValue], declared["content"]).(string) // compose-go has resolved environment
	if !isGiven {
		return m, f.Source + " needs file, content, or environment with a variable that is set; external is not supported"
	}
	uid, uidErr := strconv.Atoi(cmp.Or(f.UID, "0"))
	gid, gidErr := strconv.Atoi(cmp.Or(f.GID, "0"))
	if uidErr != nil || gidErr != nil {
		return m, "uid and gid of " + f.Source + " must be numbers"
	}
	mode := *cmp.Or(f.Mode, new(types.FileMode(0o444)))
	return container.Mount{Kind: container.Inline, File: container.File{Content: content, Mode: uint32(mode), UID: uid, GID: gid}}, ""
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
		m.Path = options.Subpath
		m.NoCopy = options.NoCopy || m.Path != ""
		switch _, isDeclared := declared[v.Source]; {
		case v.Source != "" && (!isDeclared || strings.Contains(v.Source, "/") || !filepath.IsLocal(v.Source)):
			problem = "the volume " + v.Source + " must be a name under the top-level key volumes"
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
