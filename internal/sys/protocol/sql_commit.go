package protocol

import "strings"

// run follows a statement that the client executes.
func (s *sqlSession) run(next statement) statement {
	hadWritten := s.isInTransaction && s.lastWrite.effect != noStatement
	s.state.note(next)
	ran := s.transaction.run(next)
	ran.mayCommit = s.mayCommit(ran, hadWritten)
	if next.isBoundary || next.effect == commits {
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
	case s.dialect.isMySQL:
		return commitsImplicitly(ran.name, hadWritten)
	}
	return false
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
