//! A store with a file for each key: store HOST PORT careful|careless.

use std::io::{Error, Result};
use tokio::fs;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

async fn sync(path: &str, is_careful: bool) -> Result<()> {
    if is_careful {
        fs::File::open(path).await?.sync_all().await?;
    }
    Ok(())
}

async fn handle(stream: TcpStream, is_careful: bool) -> Result<()> {
    let mut stream = BufReader::new(stream);
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        if stream.read_line(&mut head).await? == 0 {
            return Ok(());
        }
    }
    let key = format!(".{}", head.split(' ').nth(1).unwrap_or("/"));
    if head.starts_with("PUT") {
        let length = head.lines().find_map(|line| line.strip_prefix("Content-Length: "));
        let mut value = vec![0; length.unwrap_or("0").parse().map_err(Error::other)?];
        stream.read_exact(&mut value).await?;
        let temporary = format!("{key}.tmp");
        fs::write(&temporary, value).await?;
        sync(&temporary, is_careful).await?;
        fs::rename(&temporary, &key).await?;
        sync(".", is_careful).await?;
    }
    let response = match fs::read_to_string(&key).await {
        Ok(value) => format!("HTTP/1.0 200 OK\r\nContent-Length: {}\r\n\r\n{value}", value.len()),
        Err(_) => "HTTP/1.0 404 Not Found\r\n\r\n".to_string(),
    };
    stream.write_all(response.as_bytes()).await
}

fn main() -> Result<()> {
    let args: Vec<String> = std::env::args().collect();
    tokio::runtime::Runtime::new()?.block_on(async {
        let listener = TcpListener::bind(format!("{}:{}", args[1], args[2])).await?;
        loop {
            let (stream, _) = listener.accept().await?;
            tokio::spawn(handle(stream, args[3] == "careful"));
        }
    })
}
