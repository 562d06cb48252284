# WordPress on MariaDB. Each operation publishes a post with one tag.
name: wordpress
roles:
  web:
    command: php -q -d opcache.enable_cli=1 -S {{.Address}} -t {{.Folder}}/../../../bin/tools/wordpress/usr/share/wordpress
    env: {DB: "{{.Roles.db.Host}}", PHP_CLI_SERVER_WORKERS: 4}
    setup: {command: php wp-install.php, save: {password: .password}}
    holds_data: false
    depends_on: [db]
  db:
    user: mysql
    init: mariadb-install-db --no-defaults --datadir={{.Dir}}/data --skip-test-db --innodb-log-file-size=8M
    command: /usr/sbin/mariadbd --no-defaults --datadir={{.Dir}}/data --socket=socket --skip-grant-tables --skip-name-resolve --innodb-log-file-size=8M
    port: 3306
    serves: false
    setup: mariadb --no-defaults -h {{.Host}} -e 'CREATE DATABASE wp'
headers: {Authorization: 'Basic {{base64 "admin:" .Values.password}}', Content-Type: application/json}
operations:
  publish: {request: "POST /?rest_route=/wp/v2/posts", body: '{"title": "{{.Key}}", "status": "publish", "tags": [2]}', save: {id: .id}}
invariants:
  posts_are_kept: {each: publish, request: "GET /?rest_route=/wp/v2/posts/{{.Values.id}}&context=edit", result: '.title.raw == $operation.key and .tags == [2]'}
  published_once:
    at: db
    when: eventually
    command: mariadb --no-defaults -Nh {{.Host}} wp -e "SELECT count(*) - count(DISTINCT post_title) FROM wp_posts WHERE post_type = 'post'"
    result: . == 0
