package output_test

import (
	"strings"
	"testing"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/runner/cycle/output"
)

func TestExceptionKeepsOnlyItsOwnFrame(t *testing.T) {
	t.Parallel()
	for frame, log := range map[string]string{
		"store.Table.Get": "http: panic serving 127.0.0.1:4: nil map\ngoroutine 7 [running]:\nnet/http.(*conn).serve.func1()\n\t/go/server.go:1 +0x71\n" +
			"panic({0x1, 0x2})\n\t/go/panic.go:7 +0x2\nexample.org/store.(*Table).Get(0xc)\n\t/table.go:3 +0x1\n",
		"poll": "Exception in thread Thread-1:\nTraceback (most recent call last):\n  File \"/worker.py\", line 3, in poll\n    take()\n" +
			"ConnectionResetError: gone\n",
		"Pool.take": "TypeError: no client\n    at Pool.take (/pool.js:3:1)\n    at /main.js:4:2\n",
	} {
		s := output.Selection{Redact: func(text string) string { return text }}
		for line := range strings.Lines(log) {
			s.Add(output.Log{}, line, time.Second)
		}
		lines := s.Lines()
		if last := lines[len(lines)-1]; len(lines) > 2 || last.Frame != frame || last.Level != history.LevelError {
			t.Errorf("got %+v, want an error in %s", lines, frame)
		}
	}
}

// lineOf returns the last line with a location, or else the last one.
func lineOf(log string) (found history.OutputLine) {
	s := output.Selection{Redact: func(text string) string { return strings.ReplaceAll(text, "hunter2", "[redacted]") }}
	for line := range strings.Lines(log) {
		s.Add(output.Log{}, strings.TrimSuffix(line, "\n"), time.Second)
	}
	for _, l := range s.Lines() {
		if l.Location != "" || found.Location == "" {
			found = l
		}
	}
	return found
}

func TestLineHasTheLocationOfItsFirstOwnFrame(t *testing.T) {
	t.Parallel()
	for want, log := range map[string]string{
		"pay shop/views.py:12": "Traceback (most recent call last):\n  File \"/srv/shop/urls.py\", line 2, in route\n    pay()\n" +
			"  File \"/srv/shop/views.py\", line 12, in pay\n    save()\n" +
			"  File \"/venv/site-packages/django/db.py\", line 7, in save\n    x\nOperationalError: gone\n",
		" dist/web.js:26": "QueryFailedError: gone\n    at Runner.query (/app/node_modules/typeorm/runner.js:219:19)\n" +
			"    at process.tick (node:internal/process/task_queues:95:5)\n    at node:internal/main:1:1\n    at async /app/dist/web.js:26:5 {\n}\n",
		"Store.add db/store.js:8": "Error: gone\n    at /x/node_modules/pg/client.js:1:1\n    at async Store.add (/x/node_modules/shop/db/store.js:8:3)\n",
		"save app/[redacted].js:4": `{"level":50,"err":{"stack":"Error: gone\n    at q (/app/node_modules/pg/c.js:1:1)\n` +
			`    at save (file:///app/hunter2.js:4:2)"},"msg":"failed"}`,
		"pay app/pay.py:3": `{"message":"failed","exc_info":"Traceback:\n  File \"/app/main.py\", line 9, in run\n    pay()\n` +
			`  File \"/app/pay.py\", line 3, in pay\n    x\nKeyError"}`,
		"store.Table.Get store/table.go:3": "panic: nil map\n\ngoroutine 7 [running]:\ndatabase/sql.(*DB).Exec(0x1)\n\t/go/src/database/sql/sql.go:9 +0x2\n" +
			"example.org/store.(*Table).Get(0xc)\n\t/src/store/table.go:3 +0x1\n",
		"shop.Orders.save Orders.java:41": "org.postgresql.util.PSQLException: gone\n\tat org.postgresql.Driver.run(Driver.java:1)\n" +
			"\tat shop.Orders.save(Orders.java:41) ~[app.jar:1.0]\n",
		" src/Order.php:17": "PHP Fatal error:  Uncaught PDOException: gone in /app/vendor/doctrine/dbal/Conn.php:5\nStack trace:\n" +
			"#0 /app/vendor/doctrine/dbal/Db.php(9): Conn->run()\n#1 /app/src/Order.php(17): Db->save('a b')\n#2 {main}\n" +
			"  thrown in /app/vendor/doctrine/dbal/Conn.php on line 5\n",
		" app/index.php:3": "[Tue Jan  5 10:00:00 2027] PHP Warning:  Undefined variable $a in /app/index.php on line 3\n",
		"Order#save app/order.rb:6": "/usr/lib/gems/pg-1.5/lib/pg.rb:3:in 'exec': gone (PG::Error)\n\tfrom /app/order.rb:6:in 'Order#save'\n" +
			"\tfrom /app/main.rb:1:in '<main>'\n",
		"create controllers/orders.rb:9": "PG::ConnectionBad (gone):\n\nactiverecord (7.1.0) lib/base.rb:1:in `exec'\n" +
			"app/controllers/orders.rb:9:in `block in create'\n",
		" ": "error: cannot read /app/config.js:3\n",
	} {
		if l := lineOf(log); l.Frame+" "+l.Location != want {
			t.Errorf("got %+v, want %s", l, want)
		}
	}
}

func TestLineHasItsTraceID(t *testing.T) {
	t.Parallel()
	const id = "4bf92f3577b34da6a3ce929d0e0e4736"
	for log, want := range map[string]string{
		`{"level":"error","msg":"gone","traceId":"` + id + `"}`: id,
		"ERROR [trace_id=" + id + " span_id=1] gone":            id,
		"error: gone in 00-" + id + "-00f067aa0ba902b7-01":      id,
		"ERROR gone trace_id=" + strings.Repeat("0", 32):        "",
	} {
		if got := lineOf(log).TraceID; got != want {
			t.Errorf("%s: got %q, want %q", log, got, want)
		}
	}
}
