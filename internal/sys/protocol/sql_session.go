package protocol

import "strings"

const (
	maxQuery      = 32 << 10 // bytes that are read of a query
	maxStatements = 4096     // prepared statements, or portals, of a connection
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
	effect     effect
	isBoundary bool // it begins or aborts a transaction
}

func (s statement) request() Request {
	return Request{Name: s.name, IsHandshake: s.effect == setsUp, IsRead: s.effect == controls || s.effect == reads}
}

func (s statement) preparation() statement {
	return statement{name: "PREPARE " + s.name, effect: setsUp}
}

// transaction names a commit after the last statement that wrote. It ignores responses, so that no name depends on their timing.
type transaction struct {
	lastWrite statement
}

func (t *transaction) run(s statement) statement {
	switch {
	case s.effect == commits && t.lastWrite.effect == noStatement:
		s.effect = controls
	case s.effect == commits:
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
type statementTable map[string]statement

func handleKey(handle string) string { return handle[:min(len(handle), maxHandle)] }

func (t *statementTable) put(handle string, s statement) {
	if *t == nil || len(*t) >= maxStatements {
		*t = statementTable{}
	}
	s.name = shorten(s.name)
	(*t)[strings.Clone(handleKey(handle))] = s
}

func (t *statementTable) get(handle string) statement {
	if s, isKnown := (*t)[handleKey(handle)]; isKnown {
		return s
	}
	return statement{name: "EXECUTE", effect: mayWrite}
}

func (t *statementTable) remove(handle string) { delete(*t, handleKey(handle)) }

// sqlSession holds the state of a connection on which the names of its statements depend.
type sqlSession struct {
	transaction
	dialect  sqlDialect
	prepared statementTable
}

func (s *sqlSession) lexer(query string) sqlLexer {
	return sqlLexer{sqlDialect: s.dialect, token: sqlToken{kind: sqlEnd}, rest: query}
}

// parse names a statement that runs later.
func (s *sqlSession) parse(query string) statement {
	l := s.lexer(query)
	l.nextStatement()
	return s.parseNext(&l)
}

// runQuery names a query after the first of its statements with the greatest effect.
func (s *sqlSession) runQuery(query string) statement {
	l := s.lexer(query)
	l.nextStatement()
	chosen := s.run(s.parseNext(&l))
	for l.nextStatement() {
		next := s.run(s.parseNext(&l))
		if next.effect > chosen.effect {
			chosen = next
		}
	}
	return chosen
}

func (s *sqlSession) parseNext(l *sqlLexer) statement {
	if !l.token.is("PREPARE", "EXECUTE", "DEALLOCATE") {
		return parseStatement(l)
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
	prepared := parseStatement(l)
	s.prepared.put(l.fold(handle), prepared)
	return prepared.preparation()
}
