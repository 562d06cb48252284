name: providers
roles:
  mock:
    command: python3 mock.py
    public_names: [api.stripe.com, "*.amazonaws.com", api.example.com]
