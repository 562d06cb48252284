# Starts Docker, with Compose. init reads this file.
mkdir -p ~/.docker/cli-plugins
ln -s "$(type -P docker-compose)" ~/.docker/cli-plugins/
daemon dockerd --oom-score-adjust=0 --bip 10.76.0.1/24 --dns 10.76.0.1
await docker version
