package protocol

import (
	"cmp"
	"slices"
	"strings"
)

// parseStatement names a statement. Only known keywords, and the names of tables, functions and channels, reach the name.
func parseStatement(l *sqlLexer) statement {
	for l.token.kind == '(' {
		l.next()
	}
	switch {
	case l.token.kind == sqlEnd:
		return statement{name: "empty query", effect: controls}
	case l.token.is("SELECT", "WITH", "VALUES"):
		return parseSelect(l)
	case beginsWrite(l.token):
		return statement{name: parseWrite(l.next(), l), effect: writes}
	}
	switch verb := strings.Clone(strings.ToUpper(l.next().text)); verb {
	case "BEGIN", "START", "COMMIT", "END", "ROLLBACK", "ABORT":
		return parseBoundary(verb, l)
	case "SAVEPOINT", "RELEASE", "CLOSE", "UNLOCK", "UNLISTEN", "DISCARD", "RESET":
		return statement{name: verb, effect: controls}
	case "SHOW", "EXPLAIN", "DESCRIBE", "FETCH", "MOVE", "TABLE":
		return statement{name: verb, effect: reads}
	case "SET", "USE":
		if l.token.is("LOCAL", "TRANSACTION", "CONSTRAINTS") {
			return statement{name: verb + keywordSuffix(l.token), effect: controls}
		}
		hasStatement := l.token.is("STATEMENT") // MariaDB runs any statement after its settings
		return statement{name: verb + keywordSuffix(l.skipThrough("NAMES", "AUTOCOMMIT")), effect: setsUp, mayCommit: hasStatement}
	case "LISTEN":
		return statement{name: "LISTEN " + l.masked(l.next(), maskKey), effect: setsUp}
	case "NOTIFY":
		return statement{name: "NOTIFY " + l.masked(l.next(), maskKey), effect: mayWrite}
	case "DECLARE":
		l.skipThrough("FOR")
		query := parseSelect(l)
		return statement{name: "DECLARE " + query.name, effect: query.effect}
	case "COPY":
		return parseCopy(l)
	case "LOAD":
		l.skipThrough("TABLE")
		return statement{name: "LOAD " + l.objectName(), effect: writes}
	case "CALL", "TRUNCATE":
		l.skipAny("TABLE", "ONLY")
		return statement{name: verb + " " + l.objectName(), effect: writes}
	case "LOCK":
		l.skipAny("TABLE", "TABLES", "ONLY")
		return statement{name: "LOCK " + l.objectName(), effect: mayWrite}
	case "CREATE", "ALTER", "DROP", "REFRESH":
		return statement{name: verb + parseDefinition(l), effect: writes}
	case "KILL":
		if l.token.is("QUERY") {
			return statement{name: verb, effect: mayWrite, cancels: strings.Clone(strings.Trim(l.rest, " ;"))}
		}
		return statement{name: verb, effect: mayWrite}
	case "XA":
		return statement{name: verb + keywordSuffix(l.skipThrough("START", "END", "PREPARE", "COMMIT", "ROLLBACK")), effect: mayWrite}
	case "DO", "GRANT", "REVOKE", "VACUUM", "ANALYZE", "CHECKPOINT", "REINDEX", "COMMENT", "RENAME", "FLUSH", "OPTIMIZE",
		"IDENTIFY_SYSTEM", "START_REPLICATION", "BASE_BACKUP":
		return statement{name: verb, effect: mayWrite}
	}
	return statement{name: "query", effect: mayWrite}
}

func keywordSuffix(keyword sqlToken) string {
	if keyword.kind == sqlEnd {
		return ""
	}
	return " " + strings.ToUpper(keyword.text)
}

func parseBoundary(verb string, l *sqlLexer) statement {
	if verb == "START" && !l.token.is("TRANSACTION") {
		return statement{name: verb, effect: mayWrite}
	}
	l.skipAny("WORK", "TRANSACTION")
	switch {
	case l.token.is("PREPARED"):
		return statement{name: verb + " PREPARED", effect: writes, isBoundary: true}
	case l.token.is("TO"):
		return statement{name: "ROLLBACK TO SAVEPOINT", effect: controls}
	case verb == "COMMIT", verb == "END":
		return statement{name: "COMMIT", effect: commits}
	case verb == "BEGIN", verb == "START":
		return statement{name: "BEGIN", effect: controls, isBoundary: true, mayCommit: l.token.is("NOT")} // BEGIN NOT ATOMIC is a block
	}
	return statement{name: "ROLLBACK", effect: controls, isBoundary: true}
}

func parseCopy(l *sqlLexer) statement {
	if l.token.kind == '(' {
		return statement{name: "COPY TO", effect: reads}
	}
	table := l.objectName()
	if l.skipThrough("FROM", "TO").is("TO") {
		return statement{name: "COPY " + table + " TO", effect: reads}
	}
	return statement{name: "COPY " + table + " FROM", effect: writes, takesRows: true}
}

func parseDefinition(l *sqlLexer) string {
	kind := l.skipThrough("TABLE", "INDEX", "VIEW", "FUNCTION", "PROCEDURE", "TRIGGER", "SEQUENCE", "TYPE", "SCHEMA", "DATABASE",
		"EXTENSION", "USER", "ROLE")
	if !kind.is("TABLE") {
		return keywordSuffix(kind)
	}
	l.skipAny("IF", "NOT", "EXISTS", "ONLY")
	return " TABLE " + l.objectName()
}

func beginsWrite(token sqlToken) bool {
	return token.is("INSERT", "UPDATE", "DELETE", "REPLACE", "MERGE")
}

func parseWrite(verb sqlToken, l *sqlLexer) string {
	name := strings.ToUpper(verb.text)
	switch name {
	case "UPDATE":
	case "DELETE":
		l.skipThrough("FROM")
		name += " FROM"
	default:
		name += " INTO"
	}
	l.skipAny("LOW_PRIORITY", "HIGH_PRIORITY", "DELAYED", "IGNORE", "INTO", "ONLY")
	return name + " " + l.objectName()
}

// maxCTEs limits the common table expressions that are told from tables.
const maxCTEs = 32

// selectParts collects the words that tell one SELECT or WITH from another.
type selectParts struct {
	table      string // the outermost one
	tableDepth int
	ctes       []string
	function   string // the first one that may have an effect
	lock       string
	write      string // the main statement after a WITH
	innerWrite string // the first one inside a WITH
	hasEffect  bool
}

func parseSelect(l *sqlLexer) statement {
	var parts selectParts
	var previous sqlToken
	// Bit n is set between a SELECT and its FROM in n parentheses. Any other FROM, as in extract(day FROM t), precedes no table.
	var selectLists uint64
	depth := 0
	for l.token.kind != sqlEnd && parts.write == "" {
		token := l.next()
		isInList := selectLists&(1<<depth) != 0
		switch {
		case token.kind == '(':
			depth++
		case token.kind == ')':
			selectLists &^= 1 << depth
			depth = max(0, depth-1)
		case !token.isIdentifier():
		case token.is("SELECT"):
			selectLists |= 1 << depth
		case token.is("FROM") && isInList && !previous.is("DISTINCT"):
			selectLists &^= 1 << depth
			parts.readTable(l, depth)
		case token.is("FOR") && l.token.is("UPDATE", "NO"):
			parts.lock = " FOR UPDATE"
		case token.is("FOR") && l.token.is("SHARE", "KEY"):
			parts.lock = " FOR SHARE"
		case previous.kind == '(' && beginsWrite(token) && l.token.isIdentifier():
			parts.innerWrite = cmp.Or(parts.innerWrite, parseWrite(token, l))
		case previous.kind == ')' && !isInList && beginsWrite(token):
			parts.write = parseWrite(token, l)
		case depth == 0 && !isInList && (previous.is("WITH", "RECURSIVE") || previous.kind == ',') && len(parts.ctes) < maxCTEs:
			parts.ctes = append(parts.ctes, l.nameOf(token))
		case previous.kind == ':', previous.is("AS"): // a type, such as numeric(5)
		case isInList && l.token.kind == '(' && parts.function == "" && !isPure(token.text):
			parts.function = " " + l.nameOf(token)
		}
		previous = token
	}
	return parts.statement()
}

func (p *selectParts) readTable(l *sqlLexer, depth int) {
	l.skipAny("ONLY", "LATERAL")
	if l.token.kind == '(' {
		return
	}
	table := l.objectName()
	if l.token.kind == '(' && !isPure(table) {
		p.hasEffect = true
	}
	if (p.table == "" || depth < p.tableDepth) && !slices.Contains(p.ctes, table) {
		p.table = " FROM " + table
		p.tableDepth = depth
	}
}

func (p *selectParts) statement() statement {
	name := "SELECT" + p.function + p.table + p.lock
	switch {
	case p.write != "" && p.innerWrite != "":
		return statement{name: p.write + " with " + p.innerWrite, effect: writes}
	case p.write != "":
		return statement{name: p.write, effect: writes}
	case p.innerWrite != "":
		return statement{name: "SELECT with " + p.innerWrite, effect: writes}
	case p.hasEffect, p.function != "", p.lock != "":
		return statement{name: name, effect: mayWrite}
	}
	return statement{name: name, effect: reads}
}

// isPure reports whether a word before a parenthesis is a keyword, or a common function without an effect.
func isPure(word string) bool {
	word = strings.ToLower(word)
	switch word {
	case "all", "and", "any", "array", "as", "between", "case", "cast", "distinct", "else", "exists", "filter", "from", "group", "in",
		"not", "on", "or", "over", "row", "then", "union", "when", "where",
		"abs", "avg", "bool_and", "bool_or", "ceil", "coalesce", "concat", "convert", "count", "database", "date", "extract", "floor",
		"format", "generate_series", "greatest", "group_concat", "if", "ifnull", "least", "left", "length", "lower", "max", "md5", "min",
		"now", "nullif", "rank", "repeat", "replace", "round", "row_number", "row_to_json", "string_agg", "substring", "sum", "trim",
		"unnest", "upper", "version":
		return true
	}
	family, _, _ := strings.Cut(word, "_")
	return slices.Contains([]string{"array", "current", "date", "json", "jsonb", "to"}, family)
}
