package container

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestSettingsReplaceThoseOfTheImage(t *testing.T) {
	image := imageConfig{Entrypoint: []string{"entry"}, Cmd: []string{"cmd"}, Healthcheck: Health{Test: []string{"CMD-SHELL", "check"}}}
	for want, task := range map[string]Task{
		"[entry cmd] [/bin/sh -c check]": {},
		"[command] [/bin/sh -c check]":   {Args: []string{"command"}},
		"[entry own] []":                 {Spec: Spec{Cmd: []string{"own"}, Health: &Health{Test: []string{"NONE"}}}},
		"[own] [probe]":                  {Spec: Spec{Entrypoint: []string{"own"}, Health: &Health{Test: []string{"CMD", "probe"}}}},
	} {
		if err := task.applyImage(image); err != nil || fmt.Sprint(task.Args, task.Health.Test) != want {
			t.Errorf("got %v, %v, %v; want %s", task.Args, task.Health, err, want)
		}
	}
	if new(Task).applyImage(imageConfig{}) == nil {
		t.Error("an image without a command is accepted")
	}
}

func TestUsersComeFromTheImage(t *testing.T) {
	dir := t.TempDir()
	os.Mkdir(dir+"/etc", 0o700)
	os.WriteFile(dir+"/etc/passwd", []byte("db:x:70:71::/db:/bin/sh\n"), 0o600)
	os.WriteFile(dir+"/etc/group", []byte("ssl:x:5:other,db\n"), 0o600)
	for name, want := range map[string]string{
		"": "0 [0 9] / ", "db": "70 [71 9 5] /db", "70:ssl": "70 [5 9] /db", "1000": "1000 [0 9] / ", "nobody": "no user", "db:x": "no group",
	} {
		user, home, err := Spec{User: name, Groups: []string{"9", "9"}}.findUser(dir)
		if got := fmt.Sprintln(user.UID, user.Groups, home, err); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", name, got, want)
		}
	}
}

func TestStopSignals(t *testing.T) {
	for text, want := range map[string]int{"SIGINT": 2, "quit": 3, "15": 15, "SIGRTMIN+3": 37, "SIGNONE": 0} {
		if got, err := parseSignal(text); got != want || (err != nil) != (want == 0) {
			t.Errorf("%s: got %d, %v", text, got, err)
		}
	}
}
