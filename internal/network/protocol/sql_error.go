package protocol

import "strings"

// sqlRisk says how a statement can fail.
type sqlRisk struct {
	errors  ErrorSet
	command string // as PostgreSQL calls a write or a locking read, such as "SELECT FOR UPDATE"
	offset  int    // of the statement in its query

	ifWriting    ErrorSet // see Request.AssumeWrite
	isConcurrent bool     // see Request
}

// riskOf takes a statement, and a lexer at its start. It gives an error only to the statements that evidently can get it.
func riskOf(s statement, l sqlLexer) sqlRisk {
	verb, _, _ := strings.Cut(s.name, " ")
	switch verb {
	case "INSERT", "UPDATE", "DELETE", "REPLACE", "MERGE":
		return sqlRisk{errors: deadlock | timeout | readOnly, command: verb}
	case "SELECT":
		risk := riskOfSelect(s, l)
		risk.ifWriting = deadlock
		return risk
	case "CREATE", "DROP", "ALTER", "REINDEX":
		return sqlRisk{isConcurrent: !l.isMySQL && l.skipThrough("CONCURRENTLY").kind != sqlEnd}
	case "CALL":
		if !l.isMySQL { // a procedure of MySQL may handle the error
			return sqlRisk{errors: timeout}
		}
	}
	return sqlRisk{}
}

func riskOfSelect(s statement, l sqlLexer) sqlRisk {
	_, lock, hasLock := strings.Cut(s.name, " FOR ")
	isSystemFunction := l.isMySQL || strings.HasPrefix(s.name, "SELECT pg_") || s.name == "SELECT set_config"
	switch {
	case s.effect == writes:
		return sqlRisk{errors: deadlock | timeout | readOnly, command: "SELECT"}
	case hasLock:
		return riskOfLock(lock, l)
	case strings.HasPrefix(s.name, "SELECT pg_advisory_lock"), strings.HasPrefix(s.name, "SELECT pg_advisory_xact_lock"):
		return sqlRisk{errors: deadlock | timeout}
	case l.isMySQL && strings.HasSuffix(strings.ToLower(s.name), " from dual"): // a ping
	case strings.Contains(s.name, " FROM "), s.effect == mayWrite && !isSystemFunction:
		return sqlRisk{errors: timeout}
	}
	return sqlRisk{}
}

func riskOfLock(lock string, l sqlLexer) sqlRisk {
	risk := sqlRisk{errors: timeout, command: "SELECT FOR " + lock}
	waits := l.skipThrough("NOWAIT", "SKIP").kind == sqlEnd
	if waits {
		risk.errors |= deadlock
	}
	if lock == "UPDATE" || !l.isMySQL {
		risk.errors |= readOnly
	}
	return risk
}

// riskOfQuery chooses the statement that fails in a query with several: the first that may write, or else the first that can fail.
func (s *sqlSession) riskOfQuery(query string) (chosen sqlRisk) {
	if s.dialect.isMySQL && !s.isInTransaction { // EF Core begins a single write with this statement, which then changes nothing
		query = strings.TrimPrefix(query, "SET AUTOCOMMIT = 1;")
	}
	l := s.lexer(query)
	offset := 0
	for l.nextStatement() {
		next := parseWithValues(&l)
		next.risk.offset = offset
		if next.effect >= mayWrite {
			return next.risk
		}
		if chosen.errors == 0 {
			chosen = next.risk
		}
		l.skipThrough()
		offset = len(query) - len(l.rest)
	}
	return chosen
}

// sqlState holds the earlier events of a connection that rule out some errors.
type sqlState struct {
	hasWritten   bool // in the transaction
	hasSavepoint bool
	hasTableLock bool // of MySQL
	hasXA        bool
}

func (t *sqlState) note(s statement) {
	switch verb, _, _ := strings.Cut(s.name, " "); {
	case s.isBoundary, s.effect == commits:
		t.endTransaction()
	case s.effect == writes, s.risk.errors&readOnly != 0:
		t.hasWritten = true
	case verb == "SAVEPOINT":
		t.hasSavepoint = true
	case verb == "LOCK", verb == "UNLOCK":
		t.hasTableLock = verb == "LOCK"
	case verb == "XA":
		t.hasXA = s.name != "XA COMMIT" && s.name != "XA ROLLBACK"
	}
}

func (t *sqlState) endTransaction() {
	t.hasWritten = false
	t.hasSavepoint = false
}
