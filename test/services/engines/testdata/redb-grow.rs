//! A key-value server on redb. Its arguments are a folder and an address. It exits after a failed change, because redb must be reopened then.

use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition};
use std::error::Error;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::{env, fs, process, thread};

type Outcome<T> = Result<T, Box<dyn Error>>;

const ROWS: TableDefinition<&str, &str> = TableDefinition::new("rows");

fn main() -> Outcome<()> {
    let args: Vec<String> = env::args().collect();
    let db = open(Path::new(&args[1]))?;
    let listener = TcpListener::bind(&args[2])?;
    thread::scope(|scope| {
        for stream in listener.incoming().flatten() {
            scope.spawn(|| serve(&db, stream).is_ok());
        }
    });
    Ok(())
}

/// Creates a new database under another name, so that an interrupted first start leaves no broken file.
fn open(folder: &Path) -> Outcome<Database> {
    let path = folder.join("rows.redb");
    if !path.exists() {
        let draft = folder.join("draft.redb");
        fs::File::create(&draft)?;
        change(&Database::create(&draft)?, "", None)?;
        fs::rename(&draft, &path)?;
    }
    fs::File::open(folder)?.sync_all()?;
    Ok(Database::open(path)?)
}

fn change(db: &Database, key: &str, value: Option<&str>) -> Outcome<()> {
    let transaction = db.begin_write()?;
    {
        let mut rows = transaction.open_table(ROWS)?;
        match value {
            Some(value) => rows.insert(key, value)?,
            None => rows.remove(key)?,
        };
    }
    Ok(transaction.commit()?)
}

fn respond(db: &Database, method: &str, path: &str, body: &str) -> Outcome<(u16, String)> {
    let Some(key) = path.strip_prefix("/keys/") else {
        let mut all = serde_json::Map::new();
        for row in db.begin_read()?.open_table(ROWS)?.iter()? {
            let (key, value) = row?;
            all.insert(key.value().into(), value.value().into());
        }
        return Ok((200, serde_json::to_string(&all)?));
    };
    if method == "GET" {
        let value = db.begin_read()?.open_table(ROWS)?.get(key)?;
        return Ok(value.map_or((404, String::new()), |value| (200, value.value().into())));
    }
    change(db, key, (method == "PUT").then_some(body))?;
    Ok((200, String::new()))
}

fn serve(db: &Database, mut stream: TcpStream) -> Outcome<()> {
    let mut reader = BufReader::new(stream.try_clone()?);
    loop {
        let mut head = Vec::new();
        for line in reader.by_ref().lines() {
            match line? {
                line if line.is_empty() => break,
                line => head.push(line),
            }
        }
        let mut words = head.first().ok_or("the client has left")?.split(' ');
        let method = words.next().unwrap_or_default();
        let path = words.next().unwrap_or_default();
        let length = head.iter().find_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok());
        let mut body = vec![0; length.unwrap_or(0)];
        reader.read_exact(&mut body)?;
        let (status, text) = respond(db, method, path, &String::from_utf8(body)?).unwrap_or_else(|err| {
            eprintln!("{method} {path}: {err}");
            process::exit(1)
        });
        stream.write_all(format!("HTTP/1.1 {status} -\r\nContent-Length: {}\r\n\r\n{text}", text.len()).as_bytes())?;
    }
}
