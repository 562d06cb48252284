package history

// Commands is the family in the records of "chaosctl crash-points -- COMMAND". Each is one crash point, and has no history.
const Commands = "commands"
