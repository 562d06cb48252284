package protocol_test

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"chaosctl/internal/network/protocol"
)

func postgresQuery(sql string) []step { return afterStartup(sent(query(sql))) }
func mysqlQuery(sql string) []step    { return afterLogin(0, sent(packet(0, "\x03"+sql))) }
func httpLine(line string) []step     { return []step{sent(line + " HTTP/1.1\r\n\r\n")} }
func redisLine(line string) []step    { return []step{sent(command(line))} }

// checkNames reads lines of the form "input => name".
func checkNames(t *testing.T, encode func(string) []step, table string) {
	t.Helper()
	for line := range strings.Lines(strings.TrimSpace(table)) {
		input, want, _ := strings.Cut(strings.TrimSpace(line), " => ")
		r := lastRequest(t, encode(input)...)
		if r.IsRead {
			r.Name += " (read)"
		}
		if r.IsHandshake {
			r.Name += " (handshake)"
		}
		if r.Name != want {
			t.Errorf("%s: got %q, want %q", input, r.Name, want)
		}
	}
}

func TestNamesOfPaths(t *testing.T) {
	checkNames(t, httpLine, `
		GET /api/v2/healthcheck?token=secret => GET /api/v2/healthcheck (read)
		POST /invoices/inv-17/markPaid;jsessionid=secret => POST /invoices/*/markPaid
		PUT http://alice:secret@host/mail/alice@example.com/ => PUT /mail/*/
		PUT /reset-password/opensesame => PUT /reset-password/*
		PUT /users/alice/plan => PUT /users/*/plan
		POST /account/withdraw => POST /account/withdraw
		POST /users/login/alice => POST /users/login/*
		POST /users/changePassword => POST /users/changePassword
		POST /tokens/open-sesame => POST /tokens/*
		POST /password/secret => POST /password/*
		POST /api/v5/orders/v17 => POST /api/v5/orders/*
		PUT /blobs/deadbeef/QWxhZGRpbg/caf%C3%A9 => PUT /blobs/*/*/*
		POST /v1/jobs/17:cancel => POST /v1/jobs/*:cancel
		POST /twirp/shop.Cart/AddItem => POST /twirp/shop.Cart/AddItem
		POST /trpc/order.create?batch=1 => POST /trpc/order.create
		GET /api/trpc/user.byId,post.list?batch=1 => GET /api/trpc/user.byId (read)
		POST /rpc/GetUserByID => POST /rpc/GetUserByID
		PUT `+strings.Repeat("/long", 30)+` => PUT `+strings.Repeat("/long", 19)+`*`)
}

func TestNamesOfCommands(t *testing.T) {
	checkNames(t, redisLine, `
		AUTH alice secret => AUTH (handshake)
		HELLO 3 AUTH alice secret => HELLO (handshake)
		client setinfo lib-name x => CLIENT SETINFO (handshake)
		CONFIG SET requirepass secret => CONFIG SET
		PING secret => PING (read)
		NEW.COMMAND secret => NEW.COMMAND
		BRPOPLPUSH queue:17 other 0 => BRPOPLPUSH queue:*
		GET refreshToken:swordfish => GET refreshToken:* (read)
		GET note:chaos-warmup-c1.2 => GET note:* (read)
		GET session:opensesame => GET session:* (read)
		DEL token-opensesame => DEL token-*
		DEL LOCK:orders:SUMMER => DEL LOCK:orders:*
		DEL TOKEN_OPENSESAME => DEL TOKEN_*
		DEL user_alice => DEL user_*
		DEL asynq:{default}:pending => DEL asynq:default:pending
		DEL cache:{"name":alice} => DEL cache:*
		DEL celery-task-meta-abcdefab-dead-4eef-8000-0123456789ab => DEL celery-task-meta-*
		XREADGROUP GROUP streams c COUNT 1 BLOCK 0 NOACK STREAMS orders > => XREADGROUP orders
		EVALSHA secret 0 => EVALSHA *`)
}

func TestNamesOfStatements(t *testing.T) {
	checkNames(t, postgresQuery, `
		/* a /* b */ DROP */ insert into "tenant"."Credits" values (1) on conflict do update set a = 1 => INSERT INTO Credits
		UPDATE ONLY Events_2024_01 SET a = 1 => UPDATE events_*
		UPDATE tenant_1736500000123.accounts SET a = 1 => UPDATE accounts
		SELECT a FROM "t_9f3ab2c1"."accounts" FOR UPDATE => SELECT FROM accounts FOR UPDATE
		DELETE FROM oauth2_grants => DELETE FROM oauth2_grants
		SELECT extract(day FROM at), a IS DISTINCT FROM b, (SELECT 1 FROM other) FROM jobs => SELECT FROM jobs (read)
		SELECT count(*), CAST(a AS numeric(5)), b::varchar(5) FROM (SELECT * FROM jobs) j => SELECT FROM jobs (read)
		SELECT id FROM jobs FOR NO KEY UPDATE SKIP LOCKED => SELECT FROM jobs FOR UPDATE
		SELECT pg_catalog.pg_advisory_lock(1) => SELECT pg_advisory_lock
		SELECT * FROM claim_job($1) => SELECT FROM claim_job
		WITH a AS (SELECT 1 FROM jobs), b AS (SELECT 1 FROM a) SELECT * FROM b => SELECT FROM jobs (read)
		WITH a AS (SELECT id FROM jobs FOR UPDATE) UPDATE jobs SET a = 1 => UPDATE jobs
		WITH e AS (DELETE FROM outbox RETURNING a) INSERT INTO jobs SELECT a FROM e => INSERT INTO jobs with DELETE FROM outbox
		WITH e AS (UPDATE jobs SET a = 1 RETURNING a) SELECT a FROM e => SELECT with UPDATE jobs
		BEGIN; UPDATE a SET b = ';'; INSERT INTO credits VALUES (1); SELECT pg_notify('a', 'b'); END => COMMIT after INSERT INTO credits
		BEGIN; UPDATE jobs SET a = 1; ROLLBACK TO s; COMMIT => COMMIT after UPDATE jobs
		UPDATE jobs SET a = 1; BEGIN; COMMIT => UPDATE jobs
		PREPARE p (int) AS DELETE FROM jobs; EXECUTE P (1) => DELETE FROM jobs
		START TRANSACTION => BEGIN (read)
		COMMIT => COMMIT (read)
		SAVEPOINT secret => SAVEPOINT (read)
		DECLARE secret CURSOR FOR SELECT * FROM jobs => DECLARE SELECT FROM jobs (read)
		LISTEN "plans" => LISTEN plans (handshake)
		NOTIFY job_17, 'secret' => NOTIFY job_*
		ALTER USER alice PASSWORD 'secret' => ALTER USER
		CREATE TEMP TABLE IF NOT EXISTS tmp_8f3a (a int) => CREATE TABLE tmp_*
		SET ROLE alice => SET (handshake)
		-- ping => empty query (read)
		secret => query`)
	checkNames(t, mysqlQuery, `
		INSERT IGNORE `+"`shop`.`Orders`"+` VALUES ("secret") => INSERT INTO Orders
		UPDATE tenant_1736500000123.accounts SET a = 1 => UPDATE accounts
		DELETE j FROM jobs j => DELETE FROM jobs
		SELECT "secret", trim("secret" FROM "secret") FROM "shop"."jobs" WHERE a IN ("secret") => SELECT FROM jobs (read)
		INSERT INTO "credits" ("a") VALUES ("secret") => INSERT INTO credits
		WITH "a" AS (SELECT 1 FROM "jobs") UPDATE "events_2024" SET "b" = "secret" => UPDATE events_*
		SELECT 1 # FROM secret => SELECT (read)
		SET NAMES utf8mb4 => SET NAMES (handshake)
		XA COMMIT 'secret' => XA COMMIT
		CALL pay('secret') => CALL pay`)
}

func TestCommitIsNamedAfterItsOwnWrites(t *testing.T) {
	const autocommit, open = 2, 1
	mysql := func(responses ...string) (steps []step) {
		queries := []string{"INSERT INTO credits VALUES (1)", "SELECT 1"}
		for i, response := range responses {
			steps = append(steps, sent(packet(0, "\x03"+queries[i])), pushed(response))
		}
		return afterLogin(0, append(steps, sent(packet(0, "\x03COMMIT")))...)
	}
	postgres := func(status string) []step {
		return afterStartup(sent(query("INSERT INTO credits VALUES (1)")), pushed(messages("C")+message("Z", status)), sent(query("COMMIT")))
	}
	for name, c := range map[string]struct {
		steps []step
		want  string
	}{
		"autocommit":      {mysql(okPacket(autocommit), okPacket(open)), "COMMIT"},
		"without BEGIN":   {mysql(okPacket(open), okPacket(open)), "COMMIT after INSERT INTO credits"},
		"deadlock":        {mysql(okPacket(open), packet(1, "\xff\xbd\x04")), "COMMIT"},
		"other error":     {mysql(okPacket(open), packet(1, "\xff\x26\x04")), "COMMIT after INSERT INTO credits"},
		"idle PostgreSQL": {postgres("I"), "COMMIT"},
		"open PostgreSQL": {postgres("T"), "COMMIT after INSERT INTO credits"},
	} {
		if got := lastRequest(t, c.steps...).Name; got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestNamesOfSubjects(t *testing.T) {
	checkNames(t, func(subject string) []step {
		return []step{pushed("INFO {}\r\n"), sent("CONNECT {}\r\nPUB " + subject + " 0\r\n\r\n")}
	}, `
		ORDERS.new => PUB ORDERS.new
		shop.DEAD_LETTERS.A17 => PUB shop.DEAD_LETTERS.*
		USER.ALICE.CREATED => PUB USER.*.CREATED
		ORDERS.DEADBEEF => PUB ORDERS.*`)
}

func TestOperationsOfAWSAreNoValues(t *testing.T) {
	var catalog protocol.Catalog
	const operations = 30
	for i := range operations {
		r := lastRequest(t, sent(fmt.Sprintf("POST / HTTP/1.1\r\nX-Amz-Target: DynamoDB_20120810.GetItem%d\r\n\r\n", i)))
		if !r.IsRead || !r.Matches("POST /") {
			t.Fatalf("%+v must be a read, and match its path alone", r)
		}
		catalog.Add(r)
	}
	if got := catalog.Entries(); len(got) != operations {
		t.Errorf("got %v", got)
	}
}

func TestRandomTokensAreMasked(t *testing.T) {
	for i := range 5000 {
		b := sha256.Sum256(fmt.Append(nil, i))
		uuid := fmt.Sprintf("%x-%x-4%x", b[:4], b[4:6], b[6:16])
		for _, token := range []string{uuid, uuid[:8], base64.RawURLEncoding.EncodeToString(b[:16])} {
			checkNames(t, httpLine, "PUT /files/"+token+" => PUT /files/*")
			checkNames(t, redisLine, "DEL job:"+token+" => DEL job:*")
		}
	}
}

// FuzzLiterals checks that a value cannot change a name, and that any SQL has a valid one.
func FuzzLiterals(f *testing.F) {
	f.Add(`\' FROM secret; DELETE FROM "secret" -- $a$ /*`)
	f.Add(`WITH a AS (DELETE FROM b) SELECT f(1) FROM c FOR UPDATE; PREPARE p AS COPY t TO x; EXECUTE p; LISTEN "a:b"; COMMIT`)
	f.Fuzz(func(t *testing.T, value string) {
		if len(value) > 1000 || strings.Contains(value, "\x00") || strings.Contains(value, "$tag") {
			return
		}
		lastRequest(t, postgresQuery(value)...)
		lastRequest(t, mysqlQuery(value)...)
		escaped := strings.NewReplacer(`\`, `\\`, `'`, `\'`, `"`, `\"`).Replace(value)
		for _, steps := range [][]step{
			postgresQuery(fmt.Sprintf("SELECT '%s', E'%s', $tag$%s$tag$ FROM jobs", strings.ReplaceAll(value, "'", "''"), escaped, value)),
			mysqlQuery(`SELECT '` + escaped + `', "` + escaped + `" FROM jobs`),
		} {
			if got := lastRequest(t, steps...).Name; got != "SELECT FROM jobs" {
				t.Errorf("the name is %q", got)
			}
		}
	})
}

func TestMatches(t *testing.T) {
	for pattern, want := range map[string]bool{
		"GET /a/b": true, "*": true, "GET /*": true, "*/*/b": true, "GET /a/b**": true,
		"": false, "GET /a": false, "*/a": false, "GET /a/b*b": false, "*b*a*": false,
	} {
		if got := protocol.Matches(pattern, "GET /a/b"); got != want {
			t.Errorf("Matches(%q) = %v", pattern, got)
		}
	}
}
