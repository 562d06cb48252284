-- Each user logs in once, because the server remembers a password.
CREATE USER socket IDENTIFIED BY 'orchard', tcp IDENTIFIED BY 'orchard', tls IDENTIFIED BY 'orchard';
CREATE USER old_socket IDENTIFIED WITH sha256_password BY 'orchard', old_tcp IDENTIFIED WITH sha256_password BY 'orchard';
GRANT ALL ON app.* TO socket, tcp, tls, old_socket, old_tcp;
CREATE TABLE credits (n int PRIMARY KEY);
