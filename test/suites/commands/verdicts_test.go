//go:build integration

package commands

import (
	"strings"
	"testing"

	"chaosctl/reports"
)

func sh(script string) string { return " -- sh -c " + reports.ShellQuote(script) }

func python(script string) string { return " -- python3 -Sc " + reports.ShellQuote(script) }

func TestVerdicts(t *testing.T) {
	const keepsSuccess = `--check 'grep -q new settings || { [ $CHAOS_SUCCEEDED = 0 ] && grep -q old settings; }'`
	for _, c := range []struct {
		name, setup, arguments string
		status                 int
		output                 string
	}{
		{"in place", "", sh("echo new >settings"), fail, "settings is empty (old: 4 bytes, new: 4 bytes)"},
		{"careful", "", sh(careful), pass, "recovers from a journal"},
		{"careful with a check", "", keepsSuccess + sh(careful), pass, "its connections to servers are refused"},
		{"random name", "", sh(`t=$(mktemp -p .) && echo new >$t && sync $t && mv $t settings`), pass, ""},
		{"through TMPDIR", "", sh(`t=$(mktemp) && echo new >$t && sync $t && mv $t settings`), pass, ""},
		{"through TMPDIR without a sync", "", sh(`t=$(mktemp) && echo new >$t && mv $t settings`), fail, "keeping names"},
		{"no sync", "", "-- sed -i s/old/new/ settings", fail, "after the command has ended"},
		{"no sync and no power cut", "", "--fault ctrl_c,kill --fault disk_full -- sed -i s/old/new/ settings", pass, ""},
		{"no sync of the folder", "", keepsSuccess + sh("echo new >tmp && sync tmp && mv tmp settings"), fail, "reported success"},
		{"backup first", "", sh("mv settings backup && " + careful), fail, "backup has the old content"},
		{"removal and rename", "mkdir d; echo x >d/x", sh("rm -r d && mv settings moved"), pass, ""},
		{"removal before the successor is safe", "", "-- gzip settings", fail, "settings is gone before settings.gz"},
		{"removal after that", "", "-- gzip --synchronous settings", pass, ""},
		{"varying file in place", "", sh("date +%N >settings"), fail, "settings is empty"},
		{"hard links", "ln settings twin", "--check 'cmp settings twin'" + sh("echo new >settings"), pass, ""},
		{"rename of a folder", "mkdir -p d/e; echo x >d/e/x", python("import os; os.rename('d','moved')"), pass, ""},
		{"warm cache", "mkdir ../.cache; echo new >../.cache/x", sh("grep new ~/.cache/x && echo x >~/.cache/y && " + careful), pass, ""},
		{"private /tmp", "", sh("echo x >/tmp/chaosctl-test-$$ && echo x >/var/tmp/chaosctl-test-$$ && " + careful), pass, ""},
		{"read-only folder", "mkdir d; echo x >d/x; chmod 500 d", sh("test ! -w d && chmod 700 d && rm d/x && chmod 0 d"), pass, ""},
		{"mapping", "seq 3000 >settings", python("import mmap; f=open('settings','r+b'); m=mmap.mmap(f.fileno(),0); m[:9000]=b'x'*9000"), fail, "some sectors"},
		{"threads", "for f in a b c; do echo old >$f; done", "--fault kill" + python(`import os,threading
def save(f):
    with open(f+'.tmp','w') as t: t.write('new')
    os.rename(f+'.tmp',f)
for f in 'abc': threading.Thread(target=save,args=f).start()`), pass, "9 of 9"},

		{"rewrite on a full disk", "", "--fault disk_full" + sh("echo new >settings"), fail, "settings is empty"},
		{"copy on a full disk", "echo new >source", "--fault disk_full -- cp source settings", fail, "settings is empty"},
		{"one block too few", "", "--fault disk_full --output json" + sh("seq 1500 >settings"), fail, "has 4096 bytes"},
		{"ignored failure of a sync", "", "--fault disk_error" + sh("echo new >tmp && { sync tmp; mv tmp settings; }"), fail, "at the sync of tmp"},
		{"ignored failure of a sync in TMPDIR", "", "--fault disk_error" + sh("t=$(mktemp); echo new >$t; sync $t; mv $t settings"), fail, "at the sync of $TMPDIR/"},
		{"header that needs a longer file", "seq 2000 >settings", "--fault power_cut --output json" + sh("echo more >>settings; printf X 1<>settings; sync settings"), fail, "no new length"},
		{"ignored failure of a folder's sync", "", "--fault disk_error" + sh(careful+" || test ! -e tmp"), pass, "2 of 2 pass"},
		{"success on a full disk", "", sh(careful + "; true"), fail, "still old, although the command reported success"},
		{"success after slow retries", "", "--fault disk_full" + sh(careful+" || sleep 5"), fail, "still old, although the command reported success"},
		{"ignored short write", "", "--fault disk_full" + python("import os; os.write(os.open('t',65),b'x'*9000); os.rename('t','settings')"), fail, "4096 bytes"},

		{"slow handler in a child", "", "--fault ctrl_c" + sh(`sh -c 'trap "sleep 0.2; echo old >settings; exit 1" INT; echo new >settings; :'; :`), pass, ""},
		{"handler that hangs", "", "--fault ctrl_c --point 1" + sh(`trap "sleep 99" INT; : >settings; echo new >>settings`), inconclusive, "until chaosctl killed it"},
		{"background writer", "", "--fault kill" + sh("setsid sh -c 'sleep 0.1; echo new >settings' &"), fail, "settings is empty"},
		{"hang", "", "--timeout 1s -- sleep 99", inconclusive, "--timeout"},
		{"failure", "", sh("echo oops; exit 7"), inconclusive, "oops"},
		{"no program", "", "-- no-such-program", inconclusive, "no-such-program"},
		{"no change", "", "-- cat", inconclusive, "changes no file"},
		{"only a new file", "", sh("echo x >created"), pass, "no damage by itself: created"},
		{"only a new file, once", "", sh("set -C; echo x >created"), inconclusive, "incomplete: created"},
		{"only a mode", "", "-- chmod 600 settings", inconclusive, "changes no file"},
		{"varying new file", "", sh("echo $$ >pid && " + careful), pass, "undisturbed runs: pid"},
		{"varying name", "", sh("cp settings backup$$ && " + careful), pass, "undisturbed runs: backup"},
		{"timestamp", "", sh("date +%s >tmp && sync tmp && mv tmp settings"), pass, ""},
		{"timestamp with a check", "", "--check 'test -s settings'" + sh("date +%N >tmp && sync tmp && mv tmp settings"), pass, ""},
		{"input", "", sh("grep other >tmp && sync tmp && mv tmp settings") + " <../other/file", pass, ""},
		{"rare call among thousands", "", "--fault kill --fail-fast" + sh("many() { for i in $(seq 1000); do echo; done >>out; }; many; echo new >settings; many"), fail, "1 of 4 crash"},

		{"failing check", "", "--check false" + sh(careful), inconclusive, "after an undisturbed run"},
		{"check that needs the new file", "", "--check 'grep new settings'" + sh(careful), inconclusive, "before the command"},
		{"flag of services", "", "--writes 3 -- true", usage, "--writes"},
		{"no dashes", "", "touch settings", usage, "-- before a command"},
	} {
		t.Run(c.name, func(t *testing.T) { newHome(t, false, c.setup).sweep(c.status, c.arguments, c.output) })
	}
}

func TestStoredResult(t *testing.T) {
	h := newHome(t, false, "echo 'echo new >settings' >save")
	const stored = " out/crash-points/first"
	h.sweep(fail, "--out ../out --id first --output json -- sh save", `"call": "write"`)
	h.expect(pass, "chaosctl show"+stored, "truncate of settings", "<- Ctrl-C", "settings is empty")
	h.expect(pass, "chaosctl show --fault kill --output json"+stored, `"fault": "kill"`)
	for format, part := range map[string]string{"junit": "<failure", "markdown": "settings is empty", "csv": "kill,fail", "prometheus": "ctrl_c"} {
		h.expect(pass, "chaosctl export --format "+format+stored, part)
	}
	summaries := h.expect(fail, "chaosctl check"+stored, "crash points fail") + h.expect(pass, "chaosctl export --format markdown"+stored, "crash points")
	if strings.Contains(summaries, "cycle") || strings.Contains(summaries, "acknowledged") {
		t.Errorf("a command has neither cycles nor acknowledged writes:\n%s", summaries)
	}
	h.expect(fail, "chaosctl check --verbose"+stored, "Ctrl-C at", `signature: "damaged file: settings"`)
	h.expect(fail, "chaosctl replay --output junit"+stored, "<failure")
	h.expect(fail, "chaosctl replay --fault kill --output jsonl"+stored, `"verdict":"fail"`)
	h.expect(pass, "echo '"+careful+"' >work/save; chaosctl replay --out fixed"+stored, "fixed: ")
	h.expect(pass, "chaosctl verify fixed/crash-points/*")
	h.expect(inconclusive, "echo true >work/save; chaosctl replay --out idle"+stored, "changes no file")
	h.expect(inconclusive, "chaosctl verify idle/crash-points/*", "changes no file")
}

func TestNamesStayText(t *testing.T) {
	h := newHome(t, false, `mv settings "$(printf 'a\033[2J\nPASS\377')"`)
	output := h.sweep(fail, `--out ../out`+sh(`echo "$0"; echo new >"$0"`)+" a*") + h.expect(pass, "chaosctl show out/*/*")
	if strings.Contains(output, "\x1b") || strings.Contains(output, "\nPASS") {
		t.Errorf("a name controls the terminal: %q", output)
	}
}
