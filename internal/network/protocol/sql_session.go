package protocol

import (
	"cmp"
	"slices"
	"strings"

	"chaosctl/internal/input/traceparent"
)

const (
	maxQuery      = 32 << 10 // bytes that are read of a query
	maxStatements = 4096     // prepared statements, or portals, of a connection
	maxSent       = 512      // bytes that are kept of a name before masking
	maxHandle     = 63       // PostgreSQL also ignores the rest of a statement's name
)

// effect orders statements by how much they matter.
type effect int

const (
	noStatement effect = iota
	setsUp
	controls // such as BEGIN
	reads
	mayWrite // such as a call of a function
	writes
	commits
)

// statement is a statement of SQL or a command of Redis.
type statement struct {
	name       string
	sent       string // see Request
	text       string // as Request.Statement
	traceID    string
	cancels    string
	obstacle   Obstacle
	effect     effect
	takesRows  bool // from the client, as COPY FROM does
	isBoundary bool // it begins or aborts a transaction
	mayCommit  bool // see Request

	sources    []string // see Request
	risk       sqlRisk
	hasSeveral bool   // it stands for a query with several statements
	parameters uint64 // of a prepared statement of MySQL
}

func (s statement) request() Request {
	return Request{
		Name: s.name, IsHandshake: s.effect == setsUp, IsRead: s.effect == controls || s.effect == reads,
		MayCommit: s.mayCommit, Cancels: s.cancels, Sources: s.sources, sent: s.sent, obstacle: s.obstacle,
		IsConcurrent: s.risk.isConcurrent, Statement: s.text, TraceID: s.traceID,
	}
}

func (s statement) unmasked() string { return cmp.Or(s.sent, s.name) }

// ofLength notes whether the message of a statement was too long to be read.
func (s statement) ofLength(length int) statement {
	if length > maxQuery {
		s.obstacle = longQuery
		s.mayCommit = s.mayCommit || s.hasSeveral // its unread part may
	}
	return s
}

func (s statement) preparation() statement {
	return statement{name: "PREPARE " + s.name, sent: "PREPARE " + s.unmasked(), text: s.text, effect: setsUp}
}

// transaction names a commit after the last statement that wrote.
type transaction struct {
	lastWrite statement
}

// forgetWrites follows a response which shows that no transaction is open, if the client has sent nothing since its request.
func (t *transaction) forgetWrites() { t.lastWrite = statement{} }

func (t *transaction) run(s statement) statement {
	switch {
	case s.effect == commits && t.lastWrite.effect == noStatement:
		s.effect = controls
	case s.effect == commits:
		s.sent = s.name + " after " + t.lastWrite.unmasked()
		s.name += " after " + t.lastWrite.name
		t.lastWrite = statement{}
	case s.isBoundary:
		t.lastWrite = statement{}
	case s.effect >= max(mayWrite, t.lastWrite.effect):
		t.lastWrite = s
	}
	return s
}

// statementTable holds statements by the handles that a client uses for them.
type statementTable struct {
	byHandle map[string]statement
	obstacle Obstacle // of an unknown handle
}

func handleKey(handle string) string { return handle[:min(len(handle), maxHandle)] }

func (t *statementTable) put(handle string, s statement) {
	if t.byHandle == nil {
		t.byHandle = map[string]statement{}
	}
	if len(t.byHandle) >= maxStatements {
		clear(t.byHandle)
		t.obstacle = unknownStatement
	}
	s.name = shorten(s.name)
	t.byHandle[strings.Clone(handleKey(handle))] = s
}

func (t *statementTable) get(handle string) statement {
	if s, isKnown := t.byHandle[handleKey(handle)]; isKnown {
		return s
	}
	return statement{name: "EXECUTE", effect: mayWrite, obstacle: t.obstacle}
}

func (t *statementTable) remove(handle string) { delete(t.byHandle, handleKey(handle)) }

// sqlSession holds the state of a connection on which the names of its statements depend.
type sqlSession struct {
	transaction
	dialect  sqlDialect
	prepared statementTable
	state    sqlState

	isInTransaction bool // a write waits for a COMMIT
}

func (s *sqlSession) lexer(query string) sqlLexer {
	return sqlLexer{sqlDialect: s.dialect, token: sqlToken{kind: sqlEnd}, rest: query}
}

// parse names a statement that runs later.
func (s *sqlSession) parse(query string) statement {
	l := s.lexer(query)
	l.nextStatement()
	parsed := s.parseNext(&l)
	parsed.traceID = traceparent.Find(query)
	return parsed
}

// runQuery names a query after the first of its statements with the greatest effect.
func (s *sqlSession) runQuery(query string) statement {
	l := s.lexer(query)
	l.nextStatement()
	chosen := s.run(s.parseNext(&l))
	for l.nextStatement() {
		next := s.run(s.parseNext(&l))
		mayCommit := chosen.mayCommit || next.mayCommit
		sources := slices.Concat(chosen.sources, next.sources)
		text := shortenText(strings.Trim(chosen.text+"; "+next.text, "; "))
		if next.effect > chosen.effect {
			chosen = next
		}
		chosen.text = text
		chosen.mayCommit = mayCommit
		chosen.sources = sources[:min(len(sources), maxSources)]
		chosen.hasSeveral = true
	}
	if chosen.hasSeveral {
		chosen.risk = s.riskOfQuery(query)
	}
	chosen.traceID = traceparent.Find(query)
	return chosen
}

func (s *sqlSession) parseNext(l *sqlLexer) statement {
	if !l.token.is("PREPARE", "EXECUTE", "DEALLOCATE") {
		return parseWithValues(l)
	}
	verb := l.next()
	l.skipAny("PREPARE")
	handle := l.next()
	switch {
	case verb.is("EXECUTE"):
		return s.prepared.get(l.fold(handle))
	case verb.is("DEALLOCATE"):
		s.prepared.remove(l.fold(handle))
		return statement{name: "DEALLOCATE", effect: setsUp}
	case handle.is("TRANSACTION"):
		return statement{name: "PREPARE TRANSACTION", effect: commits}
	case l.isMySQL: // the statement is in a string
		return statement{name: "PREPARE", effect: setsUp}
	}
	l.skipThrough("AS")
	prepared := parseWithValues(l)
	s.prepared.put(l.fold(handle), prepared)
	return prepared.preparation()
}

// parseWithValues reads a statement again if its name has a mask, to get the name as it was sent.
func parseWithValues(l *sqlLexer) statement {
	start := *l
	s := parseStatement(l)
	s.risk = riskOf(s, start)
	s.sources = sourcesOf(start)
	s.text = textOf(start)
	if strings.Contains(s.name, "*") {
		start.keepsValues = true
		sent := parseStatement(&start).name
		s.sent = strings.Clone(sent[:min(len(sent), maxSent)])
	}
	return s
}
