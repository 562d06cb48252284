//go:build integration

package commands

import (
	"strings"
	"testing"
)

// save is a shell function that replaces a file safely by its input.
const save = `save() { cat >"$1.tmp" && sync "$1.tmp" && mv "$1.tmp" "$1" && sync .; }; `

func TestRule(t *testing.T) {
	const (
		kill    = "--fault kill"
		letters = "seq -f 'letter %g' 20 >inbox; echo earlier >archive"
		amounts = "seq 3 >a.in; echo 0 >sum"
		add     = `n=$(cat sum $f | awk '{ n += $1 } END { print n }'); `
	)
	for _, c := range []struct {
		name, setup, arguments string
		status                 int
		output                 string
	}{
		{"two saves with timestamps", "", sh(save + "date +a%N | save settings && date +longer%N | save settings"), pass, ""},
		{"rename before the last write", "", kill + sh("exec 3>tmp; printf ne >&3; mv tmp settings; echo w >&3"), fail, "settings has 2 bytes"},
		{"timestamp and a short write", "", "--fault disk_full" + python("import os,time; os.write(os.open('t',577),b'%d'%time.time_ns()+b'x'*4100); os.rename('t','settings')"), fail, "4096 bytes"},
		{"whole lines", "", sh("date +%N >>settings && echo b >>settings"), pass, "last lines of settings"},
		{"half a line", "", kill + sh("printf a >>settings; echo b >>settings"), fail, "settings has 5 bytes"},
		{"cut output", "seq 3000 >data", "--fault disk_full" + sh("cat data | tee backup | md5sum"), fail, "damaged file: backup"},
		{"cut output with a random name", "seq 3000 >data", "--fault disk_full" + sh("cat data | tee backup-$$ | md5sum"), fail, "damaged file: backup-*"},
		{"lines in no file", letters, kill + sh(save+`all=$(cat archive inbox) && rm inbox && echo "$all" | save archive`), fail, "content of inbox is in no file"},
		{"some lines in no file", letters, kill + sh(save+`done=$(grep 2 inbox | sed 's/^/done: /'); grep -v 2 inbox | save inbox; { cat archive; echo "$done"; } | save archive`), fail, "content of inbox"},
		{"lines that return to their file", letters, kill + sh(save+`old=$(cat inbox); echo title | save inbox; echo "$old" >>inbox`), fail, "content of inbox is in no file"},
		{"temporary file of an earlier crash", "echo stale >tmp", sh("echo new >tmp && sync tmp && mv tmp settings && sync ."), pass, ""},
		{"input that is rewritten and renamed", "echo abc >in", kill + sh(`text=$(tr a-z A-Z <in); echo $text >in; mv in settings`), fail, "in is empty"},
		{"timestamp and an early rename", "", kill + python("import os,time; f=os.open('t',577); os.write(f,b'%d'%time.time_ns()+b'x'*99); os.rename('t','settings'); os.write(f,b'.')"), inconclusive, "settings has"},
		{"lines in two files", letters, kill + sh(save+"cat archive inbox | save archive && : | save inbox"), pass, ""},
		{"lines of a template", "cp settings template; echo x >b", kill + sh(save+"echo new | save settings && save b <template"), pass, ""},
		{"journal", "", kill + sh("cp settings settings-journal && printf n 1<>settings && printf new 1<>settings && rm settings-journal"), inconclusive, "journal beside it"},

		{"input removed first", amounts, kill + sh(save+"set -e; f=a.in; test -e $f; "+add+"rm $f; echo $n | save sum"), fail, "a.in is gone before sum is saved"},
		{"input removed last", amounts, sh(save + "set -e; f=a.in; test -e $f; " + add + "echo $n | save sum || exit; rm $f"), pass, ""},
		{"input removed after a backup", amounts, kill + sh(save+"f=a.in; test -e $f || exit; "+add+"cp sum bak; rm $f; echo $n | save sum"), fail, "lost content: a.in"},
		{"input emptied first", amounts, kill + sh(save+"f=a.in; test -s $f || exit; "+add+": >$f; echo $n | save sum"), fail, "lost content: a.in"},
		{"input renamed and removed first", amounts, kill + sh(save+"f=taken; mv a.in $f || exit; "+add+"rm $f; echo $n | save sum"), fail, "lost content: a.in"},
		{"second input removed first", amounts + "; seq 4 >b.in", kill + sh(save+"for f in $(ls *.in); do "+add+"rm $f; echo $n | save sum; done"), fail, "lost content: a.in"},
		{"stale file that is read and removed", "echo 99999 >pid", kill + sh("cat pid; rm -f pid; "+careful), pass, ""},
		{"deletion before a save", "echo x >junk", kill + sh("rm junk && "+careful), pass, ""},
		{"deletion by content, with a log", "echo expired >a; echo x >clean.log", kill + sh("grep expired a && rm a && echo a >>clean.log"), pass, ""},

		{"key renamed before its chmod", "", kill + sh(save+"echo secret | save key && chmod 600 key"), fail, "key has the mode 644 in place of 600"},
		{"key renamed after its chmod", "", sh("echo secret >tmp && chmod 600 tmp && sync tmp && mv tmp key && sync ."), pass, ""},
		{"private temporary file renamed too early", "", kill + sh("t=$(mktemp -p .); echo new >$t; mv $t settings; chmod 644 settings"), fail, "wrong mode: settings"},
		{"script that is not executable yet", "", kill + sh(save+"echo true | save run && chmod +x run"), pass, ""},
		{"script that never gets executable", "", kill + sh(save+"test -e run || { echo true | save run && chmod +x run; }"), fail, "after the next run, run has the mode 644"},
		{"mode that is widened for a while", "echo x >key; chmod 600 key", kill + sh("chmod 644 key; "+careful+"; chmod 600 key"), fail, "wrong mode: key"},

		{"leftover that stops the next run", "", kill + sh("mkdir stage && echo new >stage/x && mv stage/x settings && rmdir stage"), fail, "the next run fails"},
		{"leftover that spoils the next run", "", kill + sh("echo new >>tmp && mv tmp settings"), fail, "after the next run, settings has 8 bytes"},
		{"output that counts as done", "", kill + sh("test -e out || echo new >out"), fail, "after the next run, out is empty"},
		{"named lock", "", kill + sh("mkdir app.lock && "+careful+" && rmdir app.lock"), pass, "the lock app.lock"},
		{"silent lock", "", kill + sh("mkdir app.lock 2>/dev/null && "+careful+" && rmdir app.lock"), fail, "the next run fails"},
		{"next run with a check", "", kill + " --check 'test -s settings'" + sh("mkdir stage && "+careful+" && rmdir stage"), fail, "the next run fails"},
		{"counter", "echo 1 >n", kill + sh(save+"expr $(cat n) + 1 | save n && expr $(cat n) + 1 | save n"), pass, "the next run must work"},

		{"careful fixer", "", sh("grep -q new settings || { " + careful + "; exit 1; }"), pass, "exit status 1 without a fault"},
		{"careless fixer", "", sh("echo new >settings; exit 1"), fail, "settings is empty"},

		{"first line of a check", "", kill + " --check 'test -s settings && true\ntrue'" + sh("echo new >settings"), fail, "the check fails"},
		{"ignored folder", "mkdir logs; echo x >logs/a", "--ignore 'l*'" + sh("echo y >logs/a && "+careful), pass, ""},
		{"ignored link", "echo x >[id]; ln -s [id] link", "--ignore link" + sh("echo y >link && "+careful), pass, ""},
		{"ignored file at home", "", "--ignore '~/other/file'" + sh("echo y >~/other/file && "+careful), pass, ""},
		{"tagged cache", "mkdir target; touch target/CACHEDIR.TAG; echo x >target/a", sh("echo y >target/a"), pass, "only its next run"},
		{"bad pattern", "", "--ignore '[' -- true", usage, "--ignore"},
		{"missing file of known problems", "", "--known none.yaml -- true", usage, "none.yaml"},
	} {
		t.Run(c.name, func(t *testing.T) { newHome(t, false, c.setup).sweep(c.status, c.arguments, c.output) })
	}
}

func TestEachFileIsAProblem(t *testing.T) {
	h := newHome(t, false, `echo old >ledger; echo '- signature: "damaged file: settings"' >../known.yaml`)
	command := sh("echo new >settings; echo new >ledger")
	h.sweep(fail, "--fault kill --out ../out --id both"+command, "damaged file: settings", "damaged file: ledger")
	for _, format := range []string{"junit", "markdown"} {
		h.expect(pass, "chaosctl export --format "+format+" out/*/both", "settings is empty", "ledger is empty")
	}
	h.sweep(fail, "--fault kill --out ../out --id one"+sh("echo new >settings"), "damaged file: settings")
	h.expect(pass, "chaosctl compare out/*/one out/*/both", "only in B: damaged file: ledger")
	if output := h.sweep(fail, "--known ../known.yaml --fail-fast"+command, "ledger is empty"); strings.Contains(output, "settings is empty") {
		t.Errorf("the known problem is an example:\n%s", output)
	}
	h.expect(pass, `echo '- signature: "damaged file: ledger"' >>known.yaml`)
	h.sweep(pass, "--known ../known.yaml --out ../out --id known"+command, "known problems only")
	h.expect(pass, "chaosctl check out/*/known && chaosctl verify out/*/known && chaosctl replay out/*/known")
	if junit := h.expect(pass, "chaosctl export --format junit out/*/known", "ledger"); strings.Contains(junit, "<failure") {
		t.Errorf("a known problem fails:\n%s", junit)
	}
	h.expect(pass, `echo '- {signature: "damaged file: settings", faults: [power_cut]}' >known.yaml`)
	h.sweep(fail, "--known ../known.yaml"+sh("echo new >settings"), "Known")
}
