package describe

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"chaosctl/cluster/process/container"
	"chaosctl/describe/internal/expand"
	"chaosctl/internal/input/textfile"
)

// launcher builds the commands of nodes, steps and clients. It is immutable.
type launcher struct {
	topology     *topology
	folder       string            // of the file with the commands
	mounted      string            // the folder that containers see, if a template names it
	imageFolders map[string]string // by the names of the images
}

func newLauncher(d *Definition, t *topology) *launcher {
	l := &launcher{topology: t, folder: d.folder, imageFolders: d.imageFolders}
	if d.namesFolder {
		l.mounted = d.tlsFolder
	}
	return l
}

// words returns the words of a command for a node. Those that name a file in the folder of the definition, or one under ~/, become absolute
// paths, because nodes run in their own folders.
func (l *launcher) words(command string, v expand.Variables) ([]string, error) {
	all, err := expand.Words(command, v)
	for i, word := range all {
		if v.IsFromResponse(word) { // a response must not name a file
			continue
		}
		path := filepath.Join(l.folder, word)
		if isInHome(all, i) && !v.IsOnOtherHost() {
			path = inHome(word)
		}
		if info, err := os.Stat(path); err == nil && !filepath.IsAbs(word) && info.Mode().IsRegular() {
			all[i] = path
		}
	}
	return all, err
}

// wordsOn returns the words of a command that runs on the host of a node. Another host lacks the files beside the description.
func (l *launcher) wordsOn(command string, v expand.Variables) ([]string, error) {
	if l.topology.isRemote(v.Node) {
		return expand.Words(command, v)
	}
	return l.words(command, v)
}

// command returns a command without a folder and an environment. Mistakes are in its Err.
func (l *launcher) command(text string, v expand.Variables) *exec.Cmd {
	words, err := l.words(text, v)
	if err != nil {
		return &exec.Cmd{Err: err}
	}
	cmd := exec.Command(words[0], words[1:]...)
	if cmd.Err == nil {
		cmd.Err = textfile.CheckScript(cmd.Path)
	}
	return cmd
}

// clientCommand returns a command that runs in the folder of the file.
func (l *launcher) clientCommand(text string, v expand.Variables) *exec.Cmd {
	cmd := l.command(text, v)
	cmd.Dir = l.folder
	return cmd
}

// nodeCommand returns a command with the folder and the environment of a node.
func (l *launcher) nodeCommand(text string, v expand.Variables) *exec.Cmd {
	if l.topology.hasImage(v.Node) {
		return l.containerCommand(container.Step, text, v, nil)
	}
	cmd := l.command(text, v)
	if v.IsOnOtherHost() && len(cmd.Args) > 0 {
		cmd.Err = nil // the program and its interpreter must be on the other host
	}
	if all, err := expand.Words(text, v); err == nil && l.topology.isRemote(v.Node) { // its host looks for the program
		cmd = &exec.Cmd{Path: all[0], Args: all}
	}
	env, err := l.environment(v)
	if l.topology.attach == nil {
		env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + v.Dir, "TMPDIR=" + v.Dir, "PYTHONUNBUFFERED=1"}, env...)
	}
	cmd.Dir = v.Dir
	cmd.Env = env
	cmd.Err = errors.Join(cmd.Err, err)
	return cmd
}

// environment returns the variables of env_file, and then those under env.
func (l *launcher) environment(v expand.Variables) (env []string, err error) {
	node, _ := l.topology.node(v.Node)
	env = slices.Clone(node.fileEnv)
	err = node.fileEnvErr
	for name, text := range node.Env {
		value, expandErr := expand.Text(text, v)
		env = append(env, name+"="+value)
		err = errors.Join(err, expandErr)
	}
	return env, err
}

func (l *launcher) imageName(n *Node) (string, error) {
	fields := expand.Fields{Vars: l.topology.common.Vars, Folder: "."} // the folder differs on workers
	return expand.Text(n.Image, expand.Variables{Fields: fields})
}

// images returns the names of all images, sorted.
func (l *launcher) images() []string {
	names := map[string]bool{}
	for _, n := range l.topology.sections {
		if name, _ := l.imageName(n); name != "" { // Parse has checked it
			names[name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// withSeedFolders replaces the services in the seeds of volumes by the folders of their images. Those lack the first slash, or an
// upgrade would take each for the program of this container.
func (l *launcher) withSeedFolders(spec container.Spec) container.Spec {
	spec.Mounts = slices.Clone(spec.Mounts)
	for i, m := range spec.Mounts {
		spec.Mounts[i].Seeds = slices.Clone(m.Seeds)
		for j, seed := range m.Seeds {
			section, _ := l.topology.section(seed.Image)
			name, _ := l.imageName(section) // Parse has checked it; a job has none
			name = cmp.Or(name, l.topology.compose.project.Service(seed.Image).Image)
			spec.Mounts[i].Seeds[j].Image = strings.TrimPrefix(l.imageFolders[name], "/")
		}
	}
	return spec
}

// containerTask returns the container of a node.
func (l *launcher) containerTask(n *Node, v expand.Variables) (container.Task, error) {
	name, _ := l.imageName(n) // Parse has checked it
	t := container.Task{Spec: l.withSeedFolders(n.container), Image: l.imageFolders[name], Disk: v.Disk}
	if t.Image == "" {
		return t, fmt.Errorf("the image %q was not fetched: give the file of the description as the system of a campaign", name)
	}
	t.User = cmp.Or(n.User, t.User)
	t.Hosts = slices.Clone(t.Hosts)
	own, err := l.environment(v)
	if err != nil {
		return t, err
	}
	t.Env = slices.Concat(t.Env, own)
	if l.mounted != "" {
		t.Mounts = append(slices.Clip(t.Mounts), container.Mount{Kind: container.Bind, Source: l.mounted, Target: l.mounted})
	}
	return t, nil
}

// containerCommand returns the command that starts the container of a node, or that runs a step in it.
func (l *launcher) containerCommand(mode container.Mode, text string, v expand.Variables, cgroups container.Cgroups) *exec.Cmd {
	n, _ := l.topology.node(v.Node)
	t, err := l.containerTask(n, v)
	if err == nil && text != "" {
		t.Args, err = expand.Words(text, v)
	}
	if err != nil {
		return &exec.Cmd{Err: err}
	}
	t.Mode = mode
	t.Cgroups = cgroups
	if mode == container.Step && strings.Contains(text, ".PID") {
		t.Mode = container.Outer
	}
	return t.Command()
}

// isInHome reports whether a word of a command is a path under ~/. The script of a shell is not: that expands it for its own user.
func isInHome(words []string, i int) bool {
	const beforeScript = `(^|[ /])((ba|da|z|k)?sh|su|runuser)( \S+)* -[a-z]*c$`
	return strings.HasPrefix(words[i], "~/") && !regexp.MustCompile(beforeScript).MatchString(strings.Join(words[:i], " "))
}
