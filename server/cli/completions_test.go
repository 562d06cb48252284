package cli_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/test/support/needs"
)

// completionTest is a command line and the expected completions of its last word.
type completionTest struct {
	words   []string
	want    []string // all completions; nil to check with and without instead
	with    []string
	without []string
}

func commandLine(words ...string) []string { return append([]string{"ai-memory"}, words...) }

func completionTests() []completionTest {
	tiers := []string{"short", "mid", "long"}
	return []completionTest{
		{words: commandLine("arch"), want: []string{"archive"}},
		{words: commandLine("auto"), want: []string{"auto-consolidate"}},
		{words: commandLine(""), with: []string{"serve", "store", "archive", "completions", "man", "shell", "help"}, without: []string{"register", "restore-all"}},
		{words: commandLine("--db"), want: []string{"--db", "--db-passphrase-file"}},
		{words: commandLine("archive", ""), with: []string{"list", "restore", "purge", "stats"}, without: []string{"serve", "register", "store"}},
		{words: commandLine("archive", "list", "--o"), want: []string{"--offset"}},
		{words: commandLine("archive", "purge", "--o"), want: []string{"--older-than-days"}},
		{words: commandLine("list", "--o"), want: []string{"--offset"}},
		{words: commandLine("list", "--a"), want: []string{"--agent-id"}},
		{words: commandLine("store", "--t"), want: []string{"--tier", "--title", "--tags", "--ttl-secs"}},
		{words: commandLine("store", "--tier", ""), want: tiers},
		{words: commandLine("store", "-t", "m"), want: []string{"mid"}},
		{words: commandLine("--json", "--db", "archive", "store", "--tier", "l"), want: []string{"long"}},
		{words: commandLine("store", "-T", "archive", "-c", "list", "--sco"), want: []string{"--scope"}},
		{words: commandLine("recall", "x", "--tier", ""), want: []string{"keyword", "semantic", "smart", "autonomous"}},
		{words: commandLine("recall", "-T", "s"), want: []string{"semantic", "smart"}},
		{words: commandLine("link", "a", "b", "-r", "c"), want: []string{"contradicts"}},
		{words: commandLine("store", "--scope", "t"), want: []string{"team"}},
		{words: commandLine("store", "--source", "use"), want: []string{"user"}},
		{words: commandLine("sync", "r.db", "--direction", "pu"), want: []string{"pull", "push"}},
		{words: commandLine("mine", "x", "--format", "c"), want: []string{"claude", "chatgpt"}},
		{words: commandLine("pending", "list", "--status", ""), want: []string{"pending", "approved", "rejected"}},
		{words: commandLine("completions", ""), with: []string{"bash", "elvish", "fish", "powershell", "zsh"}, without: []string{"serve"}},
		{words: commandLine("--agent-id", "store", "arch"), want: []string{"archive"}},
		{words: commandLine("agents", "register", "--cap"), want: []string{"--capabilities"}},
	}
}

// check compares the completions, one per line.
func (c completionTest) check(t *testing.T, shell, out string) {
	t.Helper()
	var got []string
	for line := range strings.Lines(out) {
		got = append(got, strings.TrimSpace(line))
	}
	slices.Sort(got)
	got = slices.Compact(got)
	if c.want != nil {
		if diff := cmp.Diff(slices.Sorted(slices.Values(c.want)), got); diff != "" {
			t.Errorf("%s %q (-want +got):\n%s", shell, c.words, diff)
		}
		return
	}
	for _, word := range c.with {
		if !slices.Contains(got, word) {
			t.Errorf("%s %q: %q is missing in %q", shell, c.words, word, got)
		}
	}
	for _, word := range c.without {
		if slices.Contains(got, word) {
			t.Errorf("%s %q: unexpected completion %q", shell, c.words, word)
		}
	}
}

// shellArguments makes each shell print its completions. The arguments that follow are the completion script and the
// words of a command line. Functions that only exist on a terminal are replaced.
func shellArguments() map[string][]string {
	return map[string][]string{
		"bash": {"-c", `source "$1"; shift; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _ai_memory; printf '%s\n' "${COMPREPLY[@]}"`, "-"},
		"zsh": {"-f", "-c", `compdef() { : }; source "$1"; shift; words=("$@"); CURRENT=$#
			_describe() { for w in "${(@P)@[-1]}"; do [[ ${w%%:*} == "${words[CURRENT]}"* ]] && print -r -- ${w%%:*}; done }
			_files() { print -r -- FILES }; compset() { : }
			_ai-memory; true`, "-"},
		"fish": {"-N", "-c", `source $argv[1]; complete -C (string join ' ' -- $argv[2..-1]) | string replace -r '\t.*' ''; true`},
		"elvish": {"-norc", "-c", `var words = $args[1..]
			var edit: = (ns [&completion:=(ns [&arg-completer=[&]])
				&complex-candidate~={|w &display=''| put $w } &complete-filename~={|@a| put FILES }])
			eval &ns=(ns [&edit:=$edit:]) (slurp < $args[0])
			use str
			$edit:completion:arg-completer[ai-memory] $@words | each {|w| if (or (eq $w FILES) (str:has-prefix $w $words[-1])) { echo $w } }`},
	}
}

// completer runs a shell with the completion script of ai-memory.
type completer struct {
	dir    *testDir
	shell  string
	script string
}

func newCompleter(t *testing.T, shell string) completer {
	t.Helper()
	d := newTestDir(t)
	got := d.run(t, "completions", shell)
	if got.exit != 0 || got.err != "" {
		t.Fatalf("%s: %+v", shell, got)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(self, filepath.Join(d.path, "ai-memory")); err != nil {
		t.Fatal(err)
	}
	return completer{d, shell, d.writeFile(t, "script", got.out)}
}

func (c completer) complete(t *testing.T, words []string) string {
	t.Helper()
	args := slices.Concat(shellArguments()[c.shell], []string{c.script}, words)
	cmd := exec.CommandContext(t.Context(), c.shell, args...)
	cmd.Dir = c.dir.path
	cmd.Env = append(os.Environ(), runAsProgram+"=1", "PATH="+c.dir.path+":"+os.Getenv("PATH"),
		"HOME="+c.dir.path, "XDG_CONFIG_HOME="+c.dir.path, "XDG_DATA_HOME="+c.dir.path)
	out, err := cmd.Output()
	if err != nil {
		t.Errorf("%s %q: %v", c.shell, words, err)
	}
	return string(out)
}

// TestCompletions uses every installed shell. Bash is required.
func TestCompletions(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for shell := range shellArguments() {
		t.Run(shell, func(t *testing.T) {
			t.Parallel()
			if _, err := exec.LookPath(shell); err != nil && shell != "bash" {
				t.Skip(err)
			}
			c := newCompleter(t, shell)
			for _, test := range completionTests() {
				test.check(t, shell, c.complete(t, test.words))
			}
		})
	}
}

// TestCompleteFiles checks where the scripts offer file names. Bash does so whenever there is no other completion.
func TestCompleteFiles(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for _, shell := range []string{"elvish", "fish", "zsh"} {
		if _, err := exec.LookPath(shell); err != nil {
			continue
		}
		c := newCompleter(t, shell)
		c.dir.writeFile(t, "FILES", "")
		for _, words := range [][]string{commandLine("mine", "F"), commandLine("restore", "--from", "F"), commandLine("--db", "F")} {
			completionTest{words: words, want: []string{"FILES"}}.check(t, shell, c.complete(t, words))
		}
		completionTest{words: commandLine("store", "--title", "F"), without: []string{"FILES"}}.check(t, shell, c.complete(t, commandLine("store", "--title", "F")))
	}
}

// TestBashCompletesAfterEquals checks flags like --tier=short, which Bash splits into three words.
func TestBashCompletesAfterEquals(t *testing.T) {
	t.Parallel()
	c := newCompleter(t, "bash")
	for _, test := range []completionTest{
		{words: commandLine("store", "--tier", "="), want: []string{"long", "mid", "short"}},
		{words: commandLine("store", "--tier", "=", "s"), want: []string{"short"}},
		{words: commandLine("--db", "=", "x", "store", "--tier", "=", "s", "--sco"), want: []string{"--scope"}},
	} {
		test.check(t, "bash", c.complete(t, test.words))
	}
}

// TestCompletionScripts checks the registration in each script, and the usage errors.
func TestCompletionScripts(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	for shell, want := range map[string]string{
		"bash":       "complete -o bashdefault -o default -F _ai_memory ai-memory\n",
		"elvish":     "set edit:completion:arg-completer[ai-memory] = ",
		"fish":       "complete -c ai-memory ",
		"powershell": "Register-ArgumentCompleter -Native -CommandName 'ai-memory'",
		"zsh":        "#compdef ai-memory\n",
	} {
		if got := d.run(t, "completions", shell); got.exit != 0 || got.err != "" || !strings.Contains(got.out, want) {
			t.Errorf("%s: %+v, want %q", shell, got, want)
		}
	}
	d.expectError(t, 2, "error: invalid value 'tcsh' for '<SHELL>'", "completions", "tcsh")
	d.expectError(t, 2, "error: the following required arguments were not provided:", "completions")
	d.expectError(t, 2, "error: unexpected argument 'zsh' found", "completions", "bash", "zsh")
}
