// Clock prints the wall clock for each byte that it reads.
use std::io::{Read, Write};
use std::time::{SystemTime, UNIX_EPOCH};
fn main() {
    let mut b = [0u8; 1];
    while std::io::stdin().read(&mut b).unwrap() == 1 {
        let n = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_nanos() as i64;
        println!("{} {} {}", n, n / 1000 * 1000, n / 1_000_000_000);
        std::io::stdout().flush().unwrap();
    }
}
