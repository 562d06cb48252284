CREATE TABLE accounts (id serial PRIMARY KEY, balance numeric(12, 2) NOT NULL, paid_for varchar(7), updated_at timestamp NULL);
CREATE TABLE payments (id serial PRIMARY KEY, account integer NOT NULL, amount numeric(12, 2) NOT NULL, paid_at timestamp NOT NULL DEFAULT now());
-- No foreign key tells chaosctl that payment and text derive from a generated id.
CREATE TABLE letters (id serial PRIMARY KEY, payment integer NOT NULL, text varchar(80) NOT NULL);
INSERT INTO accounts (balance) VALUES (100), (200), (300);
