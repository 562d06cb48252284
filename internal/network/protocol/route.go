package protocol

import (
	"strings"
	"unicode"
)

// routeWords are the actions and the parts of a resource that APIs commonly name. Traffic alone cannot tell /account/withdraw from
// /account/alice, so only these words stay where a value may stand. The list avoids the usual names of people and accounts.
const routeWords = " abort accept ack acknowledge acquire activate activity add address adjust all allocate amend append apply approve" +
	" archive assign attach audit auth authenticate authorise authorize autocomplete avatar backup balance ban batch begin billing block" +
	" book bulk buy by calculate callback cancel capture card cart change charge chargeback check checkin checkout claim clear clone close" +
	" collect comment commit complete config confirm connect consume convert copy count create credit current dashboard deactivate debit" +
	" decline decrement deduct delete deliver deny deploy deposit dequeue destroy detach detail disable discard disconnect dispatch dispute" +
	" downgrade download edit email enable end enqueue enroll estimate event exchange execute exist expire export extend fail fetch filter" +
	" finalize find finish flush follow forgot freeze fulfil fulfill fund generate get health heartbeat history hold import in increment" +
	" info init initiate insert introspect invalidate invite invoice issue item join latest leave like limit link list load lock log login" +
	" logout lookup me merge message migrate modify move new notification notify open order out pack pause pay payment payout permission" +
	" pick ping place poll post preference prepare preview process profile promote provision publish pull purchase purge push put query" +
	" quote reactivate read rebuild receive recharge reconcile recover redeem refresh refund register registration reindex reject release" +
	" reload remove rename renew reopen replace reply report request reschedule resend reserve reset resolve restart restock restore resume" +
	" retry return reverse revert review revoke role rollback rotate run save scan schedule search security sell send set setting settle" +
	" setup share ship show sign signin signout signup spend split start stat statement status stop submit subscribe subscription suggest" +
	" summary suspend swap switch sync terminate toggle top topup track transaction transfer trigger undo up update upgrade upload upsert" +
	" usage validate verification verify view void vote wallet webhook withdraw withdrawal write "

func isRouteWord(word string) bool {
	isListed := func(form string) bool { return strings.Contains(routeWords, " "+form+" ") }
	return isListed(word) || isListed(strings.TrimSuffix(word, "s")) || isListed(strings.TrimPrefix(word, "un"))
}

// isRoute reports whether a segment of a path belongs to the program wherever it stands, as "withdraw" and "changePassword" do.
func isRoute(segment string) bool {
	if strings.ContainsFunc(segment, unicode.IsDigit) {
		return false
	}
	words := splitWords(segment)
	for i, word := range words {
		isObject := i > 0 && announcesValue(word)
		if !isObject && !isRouteWord(word) {
			return false
		}
	}
	return len(words) > 0
}

// splitWords returns the words of "top-up" or "topUp" in lower case.
func splitWords(segment string) []string {
	var spaced strings.Builder
	for _, r := range segment {
		isSeparator := strings.ContainsRune(wordSeparators, r)
		if isSeparator || unicode.IsUpper(r) {
			spaced.WriteByte(' ')
		}
		if !isSeparator {
			spaced.WriteRune(unicode.ToLower(r))
		}
	}
	return strings.Fields(spaced.String())
}

// isVersion reports whether a segment is the version of an API, as in /v5 or /api/v12.
func isVersion(prefix, segment string) bool {
	const maxDigits = 2
	digits, hasV := strings.CutPrefix(segment, "v")
	isAtRoot := prefix == "/" || strings.HasSuffix(prefix, "/api/")
	return isAtRoot && hasV && len(digits) <= maxDigits && consistsOf(digits, "0123456789")
}
