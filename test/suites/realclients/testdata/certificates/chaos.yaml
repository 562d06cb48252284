# The test replaces KEYS by a folder with cert.pem, key.pem, and a copy of the key that PostgreSQL accepts.
name: certificates
roles:
  mock: {command: python3 mock.py KEYS, public_names: [api.example.com]}
  strict: {command: python3 mock.py KEYS mutual}
  pg:
    system: postgres
    settings: {ssl: "on", ssl_cert_file: KEYS/cert.pem, ssl_key_file: KEYS/postgres.key}
    files: {hba.conf: "host all postgres all trust\nhostssl all shop all scram-sha-256\n"}
    setup: psql -c "CREATE USER shop SUPERUSER PASSWORD 'orchard'; CREATE TABLE credits (n int)"
  maria:
    system: mariadb
    settings: {ssl: "on", ssl_cert: KEYS/cert.pem, ssl_key: KEYS/key.pem, ssl_ca: KEYS/cert.pem}
    setup: mariadb -e "CREATE USER shop IDENTIFIED BY 'orchard' REQUIRE SSL; CREATE USER signed REQUIRE X509;
      GRANT ALL ON app.* TO shop, signed; CREATE TABLE credits (n int)"
