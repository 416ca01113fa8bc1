//! Converts the application's snapshot data to bytes and back, so that a node can send it.

use crate::{BoxFuture, Result};
use std::any::{Any, TypeId};
use std::io::Cursor;
use tokio::fs::File;
use tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt};

type Convert<From, To> = Box<dyn Fn(From) -> BoxFuture<'static, Result<To>> + Send + Sync>;

pub(crate) struct Codec<Data> {
    pub(crate) to_bytes: Convert<Data, Vec<u8>>,
    pub(crate) from_bytes: Convert<Vec<u8>, Data>,
}

impl<Data: Send + 'static> Codec<Data> {
    /// Returns the codec for data that are bytes already. A cursor arrives at its start or at its end.
    pub(crate) fn usual(is_at_end: bool) -> Option<Self> {
        Self::for_type(Cursor::into_inner, if is_at_end { cursor_at_end } else { Cursor::new })
            .or_else(|| Self::for_type(|bytes| bytes, |bytes| bytes))
    }

    /// Returns a codec with these functions, if `Data` is `T`.
    fn for_type<T: 'static>(to_bytes: fn(T) -> Vec<u8>, from_bytes: fn(Vec<u8>) -> T) -> Option<Self> {
        is::<Data, T>().then(|| Self {
            to_bytes: Box::new(move |data| Box::pin(std::future::ready(Ok(to_bytes(cast(data)))))),
            from_bytes: Box::new(move |bytes| Box::pin(std::future::ready(Ok(cast(from_bytes(bytes)))))),
        })
    }
}

fn cursor_at_end(bytes: Vec<u8>) -> Cursor<Vec<u8>> {
    let length = bytes.len() as u64;
    let mut cursor = Cursor::new(bytes);
    cursor.set_position(length);
    cursor
}

/// Reads snapshot data. Without a codec, they are a file.
pub(crate) async fn to_bytes<Data: 'static>(data: Data, codec: Option<&Codec<Data>>) -> Result<Vec<u8>> {
    if let Some(codec) = codec {
        return (codec.to_bytes)(data).await;
    }

    let mut file: File = cast(data);
    let mut bytes = Vec::new();
    file.rewind().await?;
    file.read_to_end(&mut bytes).await?;
    Ok(bytes)
}

/// Restores snapshot data. Without a codec, it writes them to `new_file`, which stays at its end if
/// `is_at_end`.
pub(crate) async fn from_bytes<Data: 'static>(
    bytes: Vec<u8>,
    codec: Option<&Codec<Data>>,
    new_file: impl Future<Output = Result<File>>,
    is_at_end: bool,
) -> Result<Data> {
    if let Some(codec) = codec {
        return (codec.from_bytes)(bytes).await;
    }

    let mut file = new_file.await?;
    file.write_all(&bytes).await?;
    file.flush().await?;
    if !is_at_end {
        file.rewind().await?;
    }
    Ok(cast(file))
}

pub(crate) fn is<One: 'static, Other: 'static>() -> bool {
    TypeId::of::<One>() == TypeId::of::<Other>()
}

/// Gives a value another name of its type.
pub(crate) fn cast<From: 'static, To: 'static>(value: From) -> To {
    *(Box::new(value) as Box<dyn Any>).downcast().expect("the caller has compared the types")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn data_arrive_at_their_start_or_end_and_are_sent_whole_from_any_position() -> Result<()> {
        for (is_at_end, position) in [(false, 0), (true, 5)] {
            let path = std::env::temp_dir().join(format!("seaworthy-snapshot-{}", std::process::id()));
            let file = File::options().read(true).write(true).create(true).truncate(true).open(&path).await?;
            std::fs::remove_file(path)?;

            let mut file: File = from_bytes(b"state".into(), None, async { Ok(file) }, is_at_end).await?;
            assert_eq!(file.stream_position().await?, position);
            assert_eq!(to_bytes(file, None).await?, b"state");

            let codec = Codec::<Cursor<Vec<u8>>>::usual(is_at_end);
            let cursor =
                from_bytes(b"state".into(), codec.as_ref(), std::future::pending(), is_at_end).await?;
            assert_eq!(cursor.position(), position);
            assert_eq!(to_bytes(cursor, codec.as_ref()).await?, b"state");
        }
        Ok(())
    }
}
