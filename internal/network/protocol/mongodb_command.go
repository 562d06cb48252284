package protocol

import (
	"bytes"
	"slices"
	"strings"
)

// mongoCommand takes the value of a command only where that is a collection. That of createUser, for example, is a person.
func mongoCommand(document []bsonElement) Request {
	if len(document) == 0 || maskIdentifier(document[0].key) == "*" {
		return Request{Name: "command"}
	}
	verb := maskIdentifier(document[0].key)
	collection := document[0].text()
	r := Request{Name: verb}
	switch strings.ToLower(verb) {
	case "hello", "ismaster":
		return Request{Name: "hello", IsHandshake: true}
	case "saslstart", "saslcontinue", "authenticate":
		return Request{Name: "authentication", IsHandshake: true}
	case "ping", "buildinfo", "endsessions": // drivers send these by themselves
		return Request{Name: verb, IsHandshake: true}
	case "insert", "update", "delete", "findandmodify", "create", "drop", "createindexes", "dropindexes", "collmod":
		r = requestAt(verb, collection, maskIdentifier)
	case "find", "count", "distinct":
		r = requestAt(verb, collection, maskIdentifier)
		r.IsRead = true
		r.Sources = []string{strings.ToLower(collection)}
	case "aggregate":
		pipeline := findElement(document, "pipeline").value
		r = requestAt(verb, collection, maskIdentifier)
		r.IsRead = !bytes.Contains(pipeline, []byte("$out\x00")) && !bytes.Contains(pipeline, []byte("$merge\x00"))
		r.Sources = append(joinedCollections(pipeline), strings.ToLower(collection))
	case "listindexes", "killcursors":
		r = requestAt(verb, collection, maskIdentifier)
		r.IsRead = true
	case "getmore":
		if name := findElement(document, "collection"); name.key != "" {
			r = requestAt(verb, name.text(), maskIdentifier)
		}
		r.IsRead = true
	case "aborttransaction", "listcollections", "listdatabases", "explain", "dbstats", "collstats", "serverstatus", "connectionstatus",
		"getparameter":
		r.IsRead = true
	}
	r.IsInTransaction = isInMongoTransaction(document) && verb != "commitTransaction"
	return r
}

// isInMongoTransaction relies on the field autocommit, which only the commands of a transaction have. It errs towards false if the field
// follows the kept part of a long command.
func isInMongoTransaction(document []bsonElement) bool {
	return findElement(document, "autocommit").key != ""
}

// findElement returns the zero value if a document lacks the key.
func findElement(document []bsonElement, key string) bsonElement {
	if i := slices.IndexFunc(document, func(e bsonElement) bool { return e.key == key }); i >= 0 {
		return document[i]
	}
	return bsonElement{}
}

// joinedCollections returns the collections that the stages $lookup and $graphLookup name, at any depth and in lower case.
func joinedCollections(pipeline []byte) (names []string) {
	const stringNamedFrom = "\x02from\x00"
	parts := bytes.Split(pipeline, []byte(stringNamedFrom))
	for _, rest := range parts[1:] {
		f := wireFields{rest}
		f.take(4) // the length
		names = append(names, strings.ToLower(f.cString()))
	}
	return names
}
