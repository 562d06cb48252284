//go:build integration

package ssh

import (
	"os/exec"
	"strings"
	"testing"
)

func TestBuiltinClientAgreesWithOpenSSH(t *testing.T) {
	dir := t.TempDir()
	write(t, dir+"/d/folder/file", "User nested")
	write(t, dir+"/d/.hidden", "User hidden")
	write(t, dir+"/d/last", "User included")
	for _, text := range []string{
		"Match final all\n User late\nHost db\n User early",
		"Match final all\n HostName late\n Port 7",
		"Host real\n User second\nHost db\n HostName real\nMatch final all",
		"Host real\n User never\nHost db\n HostName real",
		"Match canonical\n User never",
		"Match host=db\n User ann",
		"Match host = DB !user nobody\n User ann",
		"Match exec true host other\n User never",
		"Host DB\n HostName other",
		"Host other\n RevokedHostKeys /revoked",
		"IgnoreUnknown Vendor*\nVendorOption 1\nCanonicalizeHostname no\nForwardAgent yes",
		"Include " + dir + "/d/*",
	} {
		file := write(t, dir+"/config", text+"\n")
		want, err := exec.Command("ssh", "-F", file, "-G", "db").Output()
		if err != nil {
			t.Fatalf("%q: ssh: %v", text, err)
		}
		c, err := Options{Config: file}.configure("db")
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		for _, line := range []string{"user " + c.user(), "hostname " + c.hostName(), "port " + c.port()} {
			if !strings.Contains("\n"+string(want), "\n"+line+"\n") {
				t.Errorf("%q: got %s, but ssh has %.60q", text, line, want)
			}
		}
	}
}

func TestBuiltinClientRefuses(t *testing.T) {
	for text, want := range map[string]string{
		"Match !exec false":                      "Match exec",
		"Match host db localnetwork 10.0.0.0/8":  "Match localnetwork",
		"Match final tagged a":                   "Match tagged",
		"Match host":                             "has no value",
		"CanonicalizeHostname yes":               "CanonicalizeHostname",
		"KnownHostsCommand /bin/true":            "KnownHostsCommand",
		"HostKeyAlgorithms ssh-ed25519":          "HostKeyAlgorithms",
		"BindInterface vpn":                      "BindInterface",
		"HostNmae other":                         "HostNmae",
		"IgnoreUnknown *\nRevokedHostKeys /file": "config:2: the built-in SSH client",
		"UserKnownHostsFile /known/%C":           "%C",
		"IdentityFile ${NOT_SET}/key":            "NOT_SET is not set",
	} {
		_, err := Options{Config: write(t, t.TempDir()+"/config", text)}.configure("db")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}
