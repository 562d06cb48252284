package message_test

import (
	"strings"
	"testing"

	"chaosctl/internal/input/message"
)

func TestNormalizeRemovesWhatVaries(t *testing.T) {
	for want, texts := range map[string][]string{
		"LOCK is held by process *":    {"/tmp/a/node0/LOCK is held by process 17", "/data/LOCK is held by process 40211\n"},
		"cannot open *.wal: bad crc32": {"cannot open /a/0001-00af.wal: bad crc32", "cannot open 7.wal: bad crc32"},
		"dial *: timeout after *":      {"dial 10.0.0.1:80: timeout after 1.5s", "dial [::1]:80: timeout after 20 ms", "dial http://db/x: timeout after 3µs"},
		"request * failed at *":        {"request 0b9f6c1e-aaaa-4bcd failed at 2026-01-02T03:04:05Z", "request deadbeef failed at Mon Jan 5 10:00:00 2026"},
		"meta: invalid JSON":           {"meta: Expecting ':' delimiter: line 1 column 5 (char 4)", "meta: Extra data: line 2 column 1 (char 9)"},
		"KeyError: '*'":                {"KeyError: 'c1-w7'", "KeyError: 'c22-p3'"},
		"KeyError: 'term'":             {"\x1b[31mKeyError:\x1b[0m 'term'"},
		"can't parse *":                {`can't parse b'ab\x00'`, `can't parse '{"key": "c'`, `can't parse {"ke`, `can't parse ''`},
		"no i/o for [*] trace_id=*":    {"no i/o for [1, 2, 3] trace_id=xyz", "no i/o for [-4] trace_id=q"},
		"<b>v3</b> backend is missing": {"<b>v3</b> backend is missing."},
		"":                             {"", "500", "\xff {}"},
	} {
		for _, text := range texts {
			if got := message.Normalize(text); got != want {
				t.Errorf("%q: got %q, want %q", text, got, want)
			}
		}
	}
	if got := message.Normalize(strings.Repeat("wrapped: ", 100) + "the cause"); len(got) > 210 || !strings.HasSuffix(got, "the cause") {
		t.Errorf("a long message became %q", got)
	}
}

func TestLastFindsTheMessageAndTheOwnFrame(t *testing.T) {
	for _, c := range []struct{ log, text, frame string }{
		{"panic: no snapshot [recovered]\n\tpanic: nil\n\ngoroutine 1 [running]:\npanic({0x1, 0x2})\n\t/go/panic.go:8 +0x2\n" +
			"go.uber.org/zap.(*Logger).Panic(0xc)\n\t/z.go:2\nexample.org/db/wal.(*Log).Open.func1(...)\n\t/w.go:3\nmain.main()", "panic: no snapshot", "wal.Log.Open"},
		{"Traceback (most recent call last):\n  File \"/s.py\", line 9, in <module>\n    load()\n  File \"/s.py\", line 3, in load\n    x\n" +
			"  File \"/usr/lib/python3.11/json/decoder.py\", line 3, in decode\n    y\nValueError: torn", "ValueError: torn", "load"},
		{"thread 'main' panicked at src/wal.rs:4:5:\nbad magic\nnote: run with RUST_BACKTRACE=1", "panic: bad magic", "wal.rs"},
		{"thread 'w' panicked at 'bad magic', src/wal.rs:4:5", "panic: bad magic", "wal.rs"},
		{"Exception in thread \"main\" java.io.IOException: gap\n\tat java.base/java.io.File.x(File.java:1)\n\tat db.Log.open(Log.java:2)",
			"java.io.IOException: gap", "db.Log.open"},
		{"db: wal.c:12: replay: Assertion `n > 0' failed.\nAborted (core dumped)", "Assertion `n > 0' failed", "replay"},
		{`{"level":"fatal","ts":1,"msg":"cannot open","error":"gap"}` + "\n" + `{"level":"info","msg":"closed"}`, "cannot open: gap", ""},
		{`time=10:00 level=error msg="cannot open" err=gap node=a`, "cannot open: gap", ""},
		{"2026-01-02 03:04:05,678 [77] ERROR the index is stale\nrun the repair tool\nshutting down", "the index is stale", ""},
		{"error: connection refused\n2026/01/02 03:04:05 main.go:7: the index is stale", "the index is stale", ""},
		{"WARNING: cannot raise the limit\nthe journal was not shut down cleanly", "the journal was not shut down cleanly", ""},
		{"listening on :80\n::1 - - \"PUT /k HTTP/1.1\" 200 -\nINFO flushed", "", ""},
	} {
		if got := message.Last(strings.Split(c.log, "\n")); got.Message != c.text || got.Frame != c.frame {
			t.Errorf("got %q, want %q in %q", got, c.text, c.frame)
		}
	}
}

func TestOfResponseKeepsOnlyTheWordsOfTheService(t *testing.T) {
	for problem, want := range map[string]string{
		"db/node1: 9 of 20 requests in a row failed: status 500: sealed": "sealed",
		`list: status 503: {"error":{"message":"sealed","trace":"xy"}}`:  "sealed",
		`status 500: "unexpected EOF"`:                                   "unexpected EOF",
		"node2: READONLY replica":                                        "READONLY replica",
		"response 500: sealed":                                           "sealed",
		"node2: status 500":                                              "",
		"dial tcp 10.0.0.1:80: connect: connection refused":              "",
	} {
		if got, _ := message.OfResponse(problem); got != want {
			t.Errorf("%q: got %q, want %q", problem, got, want)
		}
	}
}

func TestTallyFindsTheCommonestMessage(t *testing.T) {
	var tally message.Tally
	for _, problem := range []string{"EOF", "EOF", "EOF", "status 500: table 1 is sealed", "status 500: table 2 is sealed", "status 503: busy"} {
		tally.Add(problem)
	}
	if got := tally.Commonest(); !strings.HasSuffix(got, "is sealed") {
		t.Errorf("got %q", got)
	}
}

func TestFrameIsNotThatOfALibrary(t *testing.T) {
	const knex = "Error: reset\n    at TCP.onRead (node:internal/stream:2:1)\n    at Object.query (/a/node_modules/knex/k.js:1:2)\n"
	const python = "Traceback (most recent call last):\n  File \"/v/site-packages/shop/a.py\", line 1, in pay\n    x\n"
	const goPanic = "panic: bad page\n\ngoroutine 7 [running]:\ngo.etcd.io/bbolt.(*Tx).page(0x1)\n\t/m/go.etcd.io/bbolt@v1.3.5/tx.go:4 +0x1\n"
	for _, c := range []struct{ log, frame, former string }{
		{knex + "    at async writeAudit (/a/app.js:3:4)", "writeAudit", "TCP.onRead"},
		{knex + "    at Store.insert (/a/node_modules/flags/s.js:3:4)\n    at Layer.handle (/a/node_modules/express/l.js:1:1)", "Store.insert", "TCP.onRead"},
		{knex + "    at Layer.handle (/a/node_modules/express/l.js:1:1)", "", "TCP.onRead"},
		{"Error: reset\n    at query (/a/node_modules/rare/i.js:1:2)\n    at retry (/a/node_modules/rare/i.js:9:2)", "", "query"},
		{python + "  File \"/v/site-packages/psycopg/c.py\", line 2, in execute\n    y\nOSError: reset", "pay", "execute"},
		{"java.sql.SQLException: error\n\tat org.postgresql.Pg.run(Pg.java:1)\n\tat shop.Pay.run(Pay.java:2)", "shop.Pay.run", "org.postgresql.Pg.run"},
		{goPanic + "shop/store.Load(0x2)\n\t/src/store/load.go:9 +0x2", "store.Load", "bbolt.Tx.page"},
		{goPanic + "net/http.serve(0x2)\n\t/go/src/net/http/s.go:9 +0x2\nmain.main()\n\t/src/main.go:1 +0x2", "bbolt.Tx.page", ""},
	} {
		if got := message.Last(strings.Split(c.log, "\n")); got.Frame != c.frame || got.FormerFrame != c.former {
			t.Errorf("got %+v, want %q in place of %q for\n%s", got, c.frame, c.former, c.log)
		}
	}
}

func TestFooterOfAnErrorIsNotItsMessage(t *testing.T) {
	const exists = `ProgrammingError: relation "plans" already exists`
	for _, footer := range []string{
		"[SQL: \nCREATE TABLE plans (\nid SERIAL NOT NULL\n)\n\n]\n(Background on this error at: https://sqlalche.me/e/21/f405)",
		"DETAIL: one row\n(Background on this error at: https://sqlalche.me/e/21/f405)",
		"make[1]: *** [Makefile:2: migrate] Error 1\nmake: *** [Makefile:9: all] Error 2",
		"npm error Lifecycle script `migrate` failed with error:\nnpm error code 1\nnpm error command failed",
		"error Command failed with exit code 1.\ninfo Visit https://yarnpkg.com/en/docs/cli/run for documentation about this command.",
		"For more information about this error, see https://example.org/errors",
	} {
		got := message.Last(strings.Split(exists+"\n"+footer, "\n"))
		if got.Message != exists || got.Former == "" {
			t.Errorf("got %+v before\n%s", got, footer)
		}
	}
	if got := message.Last([]string{`npm error Missing script: "migrate"`}); !strings.Contains(got.Message, "Missing script") {
		t.Errorf("got %+v, although the output has no other error", got)
	}
}

func TestStackOfAnErrorIsNotItsMessage(t *testing.T) {
	log := "cannot open: bad checksum\nexample.org/db/wal.(*Log).Open\n\twal/log.go:8\n" +
		"main.main\n\tmain.go:2\nruntime.main\n\truntime/proc.go:258\nruntime.goexit\n\truntime/asm_amd64.s:1771"
	want := message.Crash{Message: "cannot open: bad checksum", Frame: "wal.Log.Open", Former: "runtime.goexit"}
	if got := message.Last(strings.Split(log, "\n")); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
