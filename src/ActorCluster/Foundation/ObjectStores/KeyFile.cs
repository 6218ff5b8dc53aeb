using System.Security.Cryptography;

namespace ActorCluster.ObjectStores;

/// <summary>One key a line. The first key encrypts, and all keys decrypt. No message quotes a line, which could be a secret.</summary>
/// <param name="Path">The file.</param>
/// <param name="Keys">At least one.</param>
/// <param name="AllowsUnencrypted">Whether objects from before the first key may be read. Anyone with access could forge those.</param>
internal sealed record KeyFile(string Path, IReadOnlyList<byte[]> Keys, bool AllowsUnencrypted)
{
    public const int KeyBytes = 32;
    public const int IdBytes = 8;
    public const string UnencryptedLine = "allow-unencrypted";

    private const string Form = "A key is 32 random bytes in Base64 or hexadecimal, such as the output of 'openssl rand -base64 32'.";

    /// <exception cref="ObjectStoreException">The file cannot be read, or is invalid.</exception>
    public static KeyFile Read(string path)
    {
        var lines = ReadLines(path).Select(line => line.Split('#')[0].Trim()).ToList();
        List<byte[]> keys = [];
        foreach (var (index, line) in lines.Index().Where(line => line.Item is not ("" or UnencryptedLine)))
        {
            if (Parse(line) is not { } key)
            {
                throw new ObjectStoreException(ObjectStoreFault.Unusable, $"Line {index + 1} of the key file {path} is not a key. {Form}");
            }

            keys.Add(key);
        }

        if (keys.Count == 0)
        {
            throw new ObjectStoreException(ObjectStoreFault.Unusable, $"The key file {path} has no key. {Form}");
        }

        return new(path, keys, lines.Contains(UnencryptedLine));
    }

    /// <summary>Names a key in objects and messages, without revealing it.</summary>
    public static string IdOf(byte[] key) => Convert.ToHexStringLower(SHA256.HashData(key), 0, IdBytes);

    private static byte[]? Parse(string line)
    {
        if (line.Length == 2 * KeyBytes && line.All(char.IsAsciiHexDigit))
        {
            return Convert.FromHexString(line);
        }

        var key = new byte[KeyBytes];
        return Convert.TryFromBase64String(line, key, out var length) && length == KeyBytes ? key : null;
    }

    private static string[] ReadLines(string path)
    {
        try
        {
            return File.ReadAllLines(path);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new ObjectStoreException(ObjectStoreFault.Unusable, $"The key file {path} cannot be read: {cause.Message}", cause);
        }
    }
}
