package protocol

import "strings"

// run follows a statement that the client executes.
func (s *sqlSession) run(next statement) statement {
	s.state.note(next)
	ran := s.transaction.run(next)
	ran.mayCommit = next.mayCommit || s.mayCommit(next)
	if next.isBoundary || next.effect == commits {
		s.isInTransaction = next.name == "BEGIN" // the response corrects that, for example if autocommit is off
	}
	return ran
}

// mayCommit does not ask whether anything was written, because a view or a function can hide that from the text.
func (s *sqlSession) mayCommit(next statement) bool {
	switch {
	case next.effect == commits:
		return true
	case !s.isInTransaction:
		return next.name != "BEGIN"
	}
	return s.dialect.isMySQL && commitsImplicitly(next.name)
}

// commitsImplicitly reports whether a statement of MySQL can end the open transaction. A query that seems empty may have code in a
// comment, as those of a dump do.
func commitsImplicitly(name string) bool {
	switch verb, _, _ := strings.Cut(name, " "); verb {
	case "CREATE", "ALTER", "DROP", "RENAME", "TRUNCATE", "GRANT", "REVOKE", "CALL", "EXECUTE", "XA", "BEGIN", "LOCK", "UNLOCK", "query":
		return true
	}
	return name == "SET AUTOCOMMIT" || name == "empty query"
}
