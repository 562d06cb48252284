package protocol

import "strings"

// run follows a statement that the client executes.
func (s *sqlSession) run(next statement) statement {
	hadWritten := s.isInTransaction && s.lastWrite.effect != noStatement
	s.state.note(next)
	ran := s.transaction.run(next)
	ran.mayCommit = s.mayCommit(ran, hadWritten)
	s.hasHiddenWrite = s.hasHiddenWrite || next.hidesWrite
	if next.isBoundary || next.effect == commits {
		s.hasHiddenWrite = false
		s.isInTransaction = next.name == "BEGIN" // the response corrects that, for example if autocommit is off
	}
	return ran
}

// mayCommit errs on the side of true: a further crash point costs only time.
func (s *sqlSession) mayCommit(ran statement, hadWritten bool) bool {
	switch {
	case ran.effect == commits:
		return true
	case ran.effect >= mayWrite && !s.isInTransaction:
		return true
	case ran.hidesWrite:
		return !s.isInTransaction || s.dialect.isMySQL
	case ran.name == "COMMIT":
		return s.hasHiddenWrite && s.isInTransaction
	case s.dialect.isMySQL:
		return commitsImplicitly(ran.name, hadWritten)
	}
	return false
}

// hidesWrite takes a statement, and a lexer at its start. It looks for a write inside one that is named after its first word, as in
// "EXPLAIN ANALYZE DELETE FROM t" or "SET @paid = pay_all()".
func hidesWrite(s statement, l sqlLexer) bool {
	if s.effect >= mayWrite || !l.token.is("EXPLAIN", "SET", "VALUES", "COPY", "BEGIN") {
		return false
	}
	for l.next(); l.token.kind != sqlEnd; {
		token := l.next()
		isCall := token.isIdentifier() && l.token.kind == '(' && !isPure(token.text)
		if isCall || beginsWrite(token) || token.is("CREATE", "ALTER", "DROP", "CALL", "ATOMIC") {
			return true
		}
	}
	return false
}

// hasCodeInComment reports whether a query begins with a comment that MySQL executes, as those of a dump do.
func (d sqlDialect) hasCodeInComment(query string) bool {
	query = strings.TrimSpace(query)
	isCode := strings.HasPrefix(query, "/*!") || strings.HasPrefix(query, "/*M!")
	if !d.isMySQL || !isCode {
		return false
	}
	code := strings.TrimLeft(query, "/*M!0123456789 ")
	return !strings.HasPrefix(strings.ToUpper(code), "SET ")
}

// commitsImplicitly reports whether a statement of MySQL can end the open transaction, or one of its own.
func commitsImplicitly(name string, hadWritten bool) bool {
	switch verb, _, _ := strings.Cut(name, " "); verb {
	case "CREATE", "ALTER", "DROP", "RENAME", "TRUNCATE", "GRANT", "REVOKE", "CALL", "EXECUTE", "XA", "query":
		return true
	case "BEGIN", "LOCK", "UNLOCK":
		return hadWritten
	}
	return name == "SET AUTOCOMMIT" && hadWritten
}
