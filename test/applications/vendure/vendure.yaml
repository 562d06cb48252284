# Vendure on PostgreSQL, with its worker and BullMQ on Redis. Clients create products and pay for orders.
name: vendure
roles:
  web:
    holds_data: false
    depends_on: [db, queue]
    restarts: true
    env: {PORT: "{{.Port}}", DB: "{{.Roles.db.Address}}", REDIS: "{{.Roles.queue.Address}}"}
    init: "{{.Folder}}/../../../bin/tools/vendure/node/bin/node {{.Folder}}/main.js populate"
    command: "{{.Folder}}/../../../bin/tools/vendure/node/bin/node {{.Folder}}/main.js server"
    ready: GET /health
    ready_timeout: 3m
    setup:
      - request: POST /admin-api
        body: '{"query": "mutation {login(username: \"admin\", password: \"made-up-password\") {__typename}}"}'
        save: {token: '$headers["vendure-auth-token"]'}
      - request: POST /admin-api
        body: >-
          {"query": "mutation {createProduct(input: {translations: [{languageCode: en, name: \"Tea\", slug: \"tea\", description: \"\"}]}) {id}
          createProductVariants(input: [{productId: 1, sku: \"tea\", price: 1000, stockOnHand: 1000000, translations: [{languageCode: en, name: \"Tea\"}]}]) {id}}"}
        expect: .errors == null
  worker:
    port: none
    serves: false
    depends_on: [web]
    restarts: true
    env: {DB: "{{.Roles.db.Address}}", REDIS: "{{.Roles.queue.Address}}"}
    command: "{{.Folder}}/../../../bin/tools/vendure/node/bin/node {{.Folder}}/main.js worker"
    ready_timeout: 3m
  db: {system: postgres}
  queue: {system: redis}

headers: {Authorization: "Bearer {{.Values.token}}"}

operations:
  product:
    - request: POST /admin-api
      body: '{"query": "mutation {createProduct(input: {translations: [{languageCode: en, name: \"{{.Key}}\", slug: \"{{.Key}}\", description: \"\"}]}) {id}}"}'
      save: {id: .data.createProduct.id}
      timeout: 5s
    - request: POST /admin-api
      body: '{"query": "mutation {createProductVariants(input: [{productId: {{.Values.id}}, sku: \"{{.Key}}\", price: 700, stockOnHand: 5, translations: [{languageCode: en, name: \"{{.Key}}\"}]}]) {id}}"}'
      save: {variant: ".data.createProductVariants[0].id"}
      timeout: 5s
  order:
    - request: POST /shop-api
      headers: {Authorization: none} # a new guest
      body: '{"query": "mutation {addItemToOrder(productVariantId: 1, quantity: 2) {... on Order {id code}}}"}'
      save: {guest: '$headers["vendure-auth-token"]', id: .data.addItemToOrder.id, code: .data.addItemToOrder.code}
      timeout: 5s
    - request: POST /shop-api
      headers: {Authorization: "Bearer {{.Values.guest}}"}
      body: >-
        {"query": "mutation {setCustomerForOrder(input: {firstName: \"A\", lastName: \"{{.Key}}\", emailAddress: \"{{.Key}}@example.com\"}) {__typename}
        setOrderShippingMethod(shippingMethodId: [1]) {__typename}
        transitionOrderToState(state: \"ArrangingPayment\") {... on Order {state}}}"}
      expect: .data.transitionOrderToState.state == "ArrangingPayment"
      timeout: 5s
    - request: POST /shop-api
      headers: {Authorization: "Bearer {{.Values.guest}}"}
      body: '{"query": "mutation {addPaymentToOrder(input: {method: \"card\", metadata: {}}) {... on Order {state}}}"}'
      expect: .data.addPaymentToOrder.state == "PaymentSettled"
      timeout: 5s

invariants:
  products_are_kept:
    each: product
    request: POST /admin-api
    body: '{"query": "{product(id: {{.Values.id}}) {name variants {sku price}}}"}'
    result: '.data.product == {name: $operation.key, variants: [{sku: $operation.key, price: 700}]}'
  products_are_indexed: # by the worker
    at: db
    when: eventually
    command: psql -XAt -h {{.Host}} -U postgres -c "SELECT to_json(array(SELECT sku FROM search_index_item))"
    result: '[$acked[] | select(.name == "product").key] - . == []'
  orders_are_kept:
    each: order
    request: POST /admin-api
    body: '{"query": "{order(id: {{.Values.id}}) {code state totalQuantity payments {state}}}"}'
    result: '.data.order == {code: $operation.values.code, state: "PaymentSettled", totalQuantity: 2, payments: [{state: "Settled"}]}'
  stock_adds_up:
    at: db
    when: eventually
    command: >-
      psql -XAt -h {{.Host}} -U postgres -c 'SELECT (SELECT sum("stockAllocated") FROM stock_level)
      - 2 * (SELECT count(*) FROM "order" WHERE "orderPlacedAt" IS NOT NULL)'
    result: . == 0

defaults: {writes: 20, concurrency: 3, max_recovery: 45s}
