using System.IO.Hashing;
using System.Security.Cryptography;
using System.Text;

namespace ActorCluster.ObjectStores;

/// <summary>
/// The stored form of one object. Later releases must read it.
/// <code>
/// plain      1, content, checksum
/// encrypted  2, key ID (8), salt (32), tag (16), AES-256-GCM of the content, checksum
/// </code>
/// The checksum is XXH128 of the name and all earlier bytes. It tells damage from a wrong key; only the tag detects a forgery.
/// HKDF-SHA256 derives a key for each object from the salt and the name, so the nonce can be zero.
/// </summary>
internal sealed class ObjectEnvelope(string location, string name, KeyFile? keys)
{
    private const byte Plain = 1;
    private const byte Encrypted = 2;
    private const int ChecksumBytes = 16;
    private const int TagBytes = 16;
    private const int KeyIdAt = 1;
    private const int SaltAt = KeyIdAt + KeyFile.IdBytes;
    private const int TagAt = SaltAt + 32;
    private const int CiphertextAt = TagAt + TagBytes;

    private static readonly byte[] Nonce = new byte[12];

    public byte[] Wrap(ReadOnlySpan<byte> content)
    {
        var headerBytes = keys is null ? 1 : CiphertextAt;
        var stored = new byte[headerBytes + content.Length + ChecksumBytes];
        var body = stored.AsSpan(..^ChecksumBytes);
        if (keys is null)
        {
            body[0] = Plain;
            content.CopyTo(body[1..]);
        }
        else
        {
            Encrypt(content, keys.Keys[0], body);
        }

        ChecksumOf(body).CopyTo(stored, body.Length);
        return stored;
    }

    /// <exception cref="ObjectStoreException">The object was altered, or the keys do not fit it.</exception>
    public byte[] Unwrap(ReadOnlySpan<byte> stored)
    {
        if (stored.Length <= ChecksumBytes || !stored.EndsWith(ChecksumOf(stored[..^ChecksumBytes])))
        {
            throw Failure(ObjectStoreFault.Altered, "was altered, damaged or renamed: its checksum does not match.");
        }

        var body = stored[..^ChecksumBytes];
        return body[0] switch
        {
            Plain when keys is { AllowsUnencrypted: false } => throw Failure(
                ObjectStoreFault.WrongKey,
                $"is not encrypted. If it is older than the key file {keys.Path}, add the line '{KeyFile.UnencryptedLine}' to that file."),
            Plain => body[1..].ToArray(),
            Encrypted when body.Length >= CiphertextAt => Decrypt(body),
            _ => throw Failure(ObjectStoreFault.Unusable, "has an unknown format. A later release may have written it."),
        };
    }

    private void Encrypt(ReadOnlySpan<byte> content, byte[] key, Span<byte> body)
    {
        body[0] = Encrypted;
        Convert.FromHexString(KeyFile.IdOf(key)).CopyTo(body[KeyIdAt..]);
        RandomNumberGenerator.Fill(body[SaltAt..TagAt]);
        using var cipher = CipherOf(key, body[SaltAt..TagAt]);
        cipher.Encrypt(Nonce, content, body[CiphertextAt..], body[TagAt..CiphertextAt]);
    }

    private byte[] Decrypt(ReadOnlySpan<byte> body)
    {
        var key = FindKey(Convert.ToHexStringLower(body[KeyIdAt..SaltAt]));
        using var cipher = CipherOf(key, body[SaltAt..TagAt]);
        var content = new byte[body.Length - CiphertextAt];
        try
        {
            cipher.Decrypt(Nonce, body[CiphertextAt..], body[TagAt..CiphertextAt], content);
            return content;
        }
        catch (AuthenticationTagMismatchException)
        {
            throw Failure(ObjectStoreFault.Altered, "was altered or renamed after it was encrypted.");
        }
    }

    private byte[] FindKey(string id)
    {
        if (keys is null)
        {
            throw Failure(ObjectStoreFault.WrongKey, $"is encrypted with the key {id}, but no key file was given.");
        }

        if (keys.Keys.FirstOrDefault(key => KeyFile.IdOf(key) == id) is { } found)
        {
            return found;
        }

        var known = string.Join(", ", keys.Keys.Select(KeyFile.IdOf));
        throw Failure(ObjectStoreFault.WrongKey, $"is encrypted with the key {id}, but the key file {keys.Path} has only {known}.");
    }

    private AesGcm CipherOf(byte[] key, ReadOnlySpan<byte> salt) =>
        new(HKDF.DeriveKey(HashAlgorithmName.SHA256, key, KeyFile.KeyBytes, salt.ToArray(), Encoding.UTF8.GetBytes(name)), TagBytes);

    private byte[] ChecksumOf(ReadOnlySpan<byte> body)
    {
        var hash = new XxHash128();
        hash.Append(Encoding.UTF8.GetBytes(name));
        hash.Append(body);
        return hash.GetCurrentHash();
    }

    private ObjectStoreException Failure(ObjectStoreFault fault, string problem) =>
        new(fault, $"The object {name} in {location} {problem}");
}
