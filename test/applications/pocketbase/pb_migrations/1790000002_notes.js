migrate((app) => {
  const notes = new Collection({
    name: "notes", type: "base",
    listRule: "", viewRule: "", createRule: "",
    fields: [{ name: "title", type: "text" }],
    indexes: ["CREATE UNIQUE INDEX notes_title ON notes (title)"],
  })
  app.save(notes)
  app.save(new Record(notes, { title: "welcome" }))
})
