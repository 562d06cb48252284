package describe

import (
	"cmp"
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"chaosctl/describe/internal/compose"
	"chaosctl/internal/input/envfile"
	"chaosctl/internal/linux/userenv"
)

//go:embed template_application.yaml
var applicationTemplate string

// Project has the files from which an application takes its dependencies. Each may be "".
type Project struct{ EnvFile, ComposeFile string }

// FindProject returns the usual files of a folder.
func FindProject(folder string) Project {
	first := func(names ...string) string {
		for _, name := range names {
			if info, err := os.Stat(filepath.Join(folder, name)); err == nil && info.Mode().IsRegular() {
				return filepath.Join(folder, name)
			}
		}
		return ""
	}
	return Project{first(".env"), first("compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml")}
}

// services returns those of the Compose file. Keys that a campaign would refuse do not matter, because no container will run.
func (p Project) services() ([]compose.Service, error) {
	if p.ComposeFile == "" {
		return nil, nil
	}
	path, _ := filepath.Abs(p.ComposeFile) // Load reports a missing working directory
	project, err := compose.Load(compose.Options{Folder: filepath.Dir(path), Files: []string{filepath.Base(path)}})
	if project == nil || len(project.Services) == 0 {
		return nil, err
	}
	return project.Services, nil
}

// StartsApplication reports whether the Compose file has more than the servers for a program on the host.
func (p Project) StartsApplication() bool {
	services, _ := p.services() // the text reports a mistake
	return slices.ContainsFunc(services, func(s compose.Service) bool {
		return s.Build != nil || knownImage(s).port == 0 && !isTool(s) && serverOfImage(s) == nil
	})
}

// Port returns the port that the env file gives the application, or 0.
func (p Project) Port() int {
	entries, _ := envfile.Entries([]string{p.EnvFile}) // the text reports a mistake
	env := userenv.Environment(entries)
	port, _ := strconv.Atoi(cmp.Or(env.Get("PORT"), env.Get("APP_PORT"), env.Get("HTTP_PORT"), env.Get("SERVER_PORT")))
	return port
}

// ApplicationText returns a definition with one operation, and with a role for each server that the project names.
// An example store, unlike most applications, holds its own data.
func (e Example) ApplicationText(p Project, isExample bool) (string, error) {
	found := &dependencyFinder{ownPorts: []int{e.Port, p.Port()}, overrides: map[string]string{}}
	folder, _ := filepath.Abs(filepath.Dir(e.File)) // reading a file reports a missing working directory
	envFile := ""
	if p.EnvFile != "" {
		entries, err := envfile.Entries([]string{p.EnvFile})
		if err != nil {
			return "", err
		}
		found.addEnv(entries)
		envFile, _ = filepath.Abs(p.EnvFile)
		envFile, _ = filepath.Rel(folder, envFile)
	}
	services, err := p.services()
	if err != nil {
		return "", err
	}
	found.addServices(services)
	var roles, needs []string
	hasStore := false
	for _, d := range found.all {
		roles = append(roles, d.text())
		if d.server != nil {
			needs = append(needs, d.role)
			hasStore = hasStore || d.server.system != smtpSystem
		}
	}
	text, err := fillTemplate(applicationTemplate, map[string]any{
		"File": e.File, "Name": e.Name, "Command": strconv.Quote(e.Command), "Port": e.Port, "EnvFile": envFile, "Env": found.overrides,
		"Roles": roles, "Needs": strings.Join(needs, ", "), "HasStore": hasStore, "IsExample": isExample,
	})
	if err != nil {
		return "", err
	}
	if _, err := Parse(text, folder); err != nil {
		return "", fmt.Errorf("the definition would be invalid: %w", err)
	}
	return text, nil
}
