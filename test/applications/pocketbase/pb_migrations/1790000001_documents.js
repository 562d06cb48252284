migrate((app) => {
  app.save(new Collection({
    name: "documents", type: "base",
    listRule: "", viewRule: "", createRule: "", updateRule: "", deleteRule: "",
    fields: [{ name: "title", type: "text" }, { name: "file", type: "file", maxSelect: 1 }],
  }))
})
