# The operation creates a product with one item in stock, and orders it.
operations:
  last_item:
    - command: >-
        psql -XqAt -h {{.Roles.db.Host}} -U postgres -c "WITH product AS (
        INSERT INTO catalogue_product (structure, is_public, title, slug, description, product_class_id, is_discountable, priority, date_created, date_updated)
        VALUES ('standalone', true, '{{.Key}}', 'book', '', 1, true, 0, now(), now()) RETURNING id)
        INSERT INTO partner_stockrecord (product_id, partner_id, partner_sku, price_currency, price, num_in_stock, date_created, date_updated)
        SELECT id, 1, id, 'GBP', 5, 1, now(), now() FROM product RETURNING product_id"
      save: {product: .}
    - {request: "POST /basket/add/{{.Values.product}}/", body: quantity=1, ok: [302]}
    - {request: POST /checkout/shipping-address/, body: "first_name=A&last_name=B&line1=Road&line4=Town&postcode=10115&notes={{.Key}}", ok: [302]}
    - {request: GET /checkout/shipping-method/, ok: [302]}
    - {request: POST /checkout/preview/, body: action=place_order, timeout: 6s, ok: [302], expect: '$headers.location == "/checkout/thank-you/"'}
