package main

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"go.yaml.in/yaml/v4"

	"chaosctl/test/suites/containers/plan"
	"chaosctl/test/support/images"
)

const imageTag = "localhost/probe:test"

func writeImage(probe, path string) error {
	const app = 1000
	return images.Image{
		Tag:      imageTag,
		Programs: []string{probe + ":/probe"},
		Files: map[string]string{
			"/etc/passwd":      "root:x:0:0::/root:/probe\napp:x:1000:1001::/home/app:/probe\n",
			"/etc/group":       "root:x:0:\napp:x:1001:\nextra:x:1002:\nmember:x:1003:app\n",
			"/filled/given":    "from the image",
			"/anonymous/given": "from the image",
		},
		Dirs: map[string]int{"/layer": app, "/declared": app, "/filled": app, "/filled/inner": 0, "/owned": app, "/anonymous": app},
		Config: v1.Config{
			Entrypoint: []string{"/probe"},
			Env:        []string{"FROM_IMAGE=image", "GOMAXPROCS=2"}, // few threads, also on a large host
			Volumes:    map[string]struct{}{"/declared": {}},
		},
	}.Write(path)
}

// write stores a project in a new folder. Each engine needs its own, because Docker changes the sources of bind mounts.
func (p project) write(dir, image string) error {
	for _, folder := range []string{"files/sub", "files/inner"} {
		if err := os.MkdirAll(filepath.Join(dir, folder), 0o755); err != nil {
			return err
		}
	}
	return errors.Join(
		os.Chmod(filepath.Join(dir, "files/sub"), 0o777),
		os.WriteFile(filepath.Join(dir, "files/given"), []byte("from the host"), 0o644),
		writeYAML(filepath.Join(dir, "compose.yaml"), p.composeFile(image)),
	)
}

func (p project) composeFile(image string) mapping {
	services := mapping{}
	var plans []plan.Service
	for _, s := range p.services {
		dependencies := mapping{plan.Observer: mapping{"condition": plan.Started}}
		for name, condition := range s.DependsOn {
			dependencies[name] = mapping{"condition": condition}
		}
		keys := mapping{"image": image, "command": []string{"service", s.Name}, "depends_on": dependencies}
		maps.Copy(keys, s.keys)
		services[s.Name] = keys
		plans = append(plans, s.Service)
	}
	text, _ := json.Marshal(plans) // they have only strings and numbers
	services[plan.Observer] = mapping{"image": image, "command": []string{"observer", string(text)}, "expose": []int{8080}}
	file := mapping{
		"name":     p.name,
		"services": services,
		"volumes":  mapping{"filled": nil, "owned": nil, "plain": nil},
		"configs":  mapping{"inline": mapping{"content": "of ${COMPOSE_PROJECT_NAME}"}},
	}
	if p.network != p.name+"_default" {
		file["networks"] = mapping{"default": mapping{"name": p.network}}
	}
	return file
}

func writeYAML(path string, value any) error {
	text, err := yaml.Marshal(value)
	if err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o644)
}
