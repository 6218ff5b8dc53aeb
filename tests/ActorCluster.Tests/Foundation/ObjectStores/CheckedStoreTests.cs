using System.Collections.Concurrent;
using System.IO.Hashing;
using System.Text;
using ActorCluster.ObjectStores;
using Xunit;

namespace ActorCluster.Tests.ObjectStores;

public sealed class CheckedStoreTests : IDisposable
{
    private const string OldKey = "AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE=";
    private const string NewKey = "0202020202020202020202020202020202020202020202020202020202020202";

    private static readonly byte[] Content = "an order"u8.ToArray();

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-objects-");

    private string KeyPath => PathOf("keys");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData(null)]
    [InlineData(OldKey)]
    public async Task Each_flipped_bit_each_cut_and_a_new_name_are_found(string? keys)
    {
        using var store = Open(keys);
        await store.CreateAsync("a", Content, default);
        var stored = File.ReadAllBytes(PathOf("a"));
        Assert.Equal(keys is null, stored.AsSpan().IndexOf(Content) >= 0);
        File.Copy(PathOf("a"), PathOf("b"));
        await AssertFailsAsync(store, "b", ObjectStoreFault.Altered, "The object b in");

        for (var at = 0; at < stored.Length; at++)
        {
            foreach (var altered in new[] { stored[..at], [.. stored[..at], (byte)(stored[at] ^ 1), .. stored[(at + 1)..]] })
            {
                File.WriteAllBytes(PathOf("a"), altered);
                await AssertFailsAsync(store, "a", ObjectStoreFault.Altered, "was altered");
            }
        }
    }

    [Fact]
    public async Task An_encrypted_object_cannot_be_renamed_by_fixing_its_checksum()
    {
        using var store = Open(OldKey);
        await store.CreateAsync("a", Content, default);
        var body = File.ReadAllBytes(PathOf("a"))[..^16];
        File.WriteAllBytes(PathOf("b"), [.. body, .. XxHash128.Hash([(byte)'b', .. body])]);

        await AssertFailsAsync(store, "b", ObjectStoreFault.Altered, "after it was encrypted");
    }

    [Fact]
    public async Task An_open_store_follows_a_rotation_and_names_a_missing_key()
    {
        using var plain = Open(keys: null);
        using var store = Open(OldKey);
        await plain.CreateAsync("plain", Content, default);
        await store.CreateAsync("old", Content, default);
        File.WriteAllText(KeyPath, $"# since May\r\n{NewKey} \r\n\r\n{OldKey} # retired\r\nallow-unencrypted", Encoding.Unicode);
        await store.CreateAsync("new", Content, default);
        Assert.Equal(Content, await store.GetAsync("old", default));
        Assert.Equal(Content, await store.GetAsync("plain", default));

        File.WriteAllText(KeyPath, NewKey);
        Assert.Equal(Content, await store.GetAsync("new", default));
        await AssertFailsAsync(store, "old", ObjectStoreFault.WrongKey, "is encrypted with the key 72cd6e8422c407fb");
        await AssertFailsAsync(store, "plain", ObjectStoreFault.WrongKey, "allow-unencrypted");
        await AssertFailsAsync(plain, "new", ObjectStoreFault.WrongKey, "no key file");
    }

    [Theory]
    [InlineData("# none", "has no key")]
    [InlineData(OldKey + "\nsecret", "Line 2")]
    [InlineData("secretsecretsecretsecretsecret12", "Line 1")]
    public void An_invalid_key_file_is_refused_and_not_quoted(string keys, string expected)
    {
        var refusal = Assert.Throws<ObjectStoreException>(() => Open(keys));
        Assert.Contains(expected, refusal.Message);
        Assert.DoesNotContain("secret", refusal.Message);
    }

    [Theory]
    [InlineData("", "Use a folder")]
    [InlineData("s3:/bucket", "Use a folder")]
    [InlineData("ftp://127.0.0.1/a?sig=secret", "Use a folder")]
    [InlineData("s3://user:secret@bucket", "no login")]
    public void An_invalid_location_is_refused_without_its_secrets(string location, string expected)
    {
        var refusal = Assert.Throws<ObjectStoreException>(() => ObjectStore.Open(location, keyFile: null));
        Assert.Contains(expected, refusal.Message);
        Assert.DoesNotContain("secret", refusal.Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_store_without_conditional_writes_gets_no_object(bool checksWithoutLock)
    {
        var careless = new CarelessStore(checksWithoutLock);
        using var store = new CheckedStore(careless, keyFile: null);
        var creating = store.CreateAsync("a", Content, default);
        careless.Written.SetResult();

        Assert.Contains("conditional writes", (await Assert.ThrowsAsync<ObjectStoreException>(() => creating)).Message);
        Assert.Empty(await careless.ListAsync("", default).ToListAsync());
    }

    private static async Task AssertFailsAsync(IObjectStore store, string name, ObjectStoreFault fault, string expected)
    {
        var failure = await Assert.ThrowsAsync<ObjectStoreException>(() => store.GetAsync(name, default));
        Assert.Equal(fault, failure.Fault);
        Assert.Contains(expected, failure.Message);
    }

    private string PathOf(string name) => Path.Combine(_folder.FullName, name);

    private IObjectStore Open(string? keys)
    {
        File.WriteAllText(KeyPath, keys);
        return ObjectStore.Open(_folder.FullName, keys is null ? null : KeyPath);
    }

    private sealed class CarelessStore(bool checksWithoutLock) : IObjectStore
    {
        private readonly ConcurrentDictionary<string, byte[]> _objects = [];

        public TaskCompletionSource Written { get; } = new();

        public string Location => "careless";

        public async Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation)
        {
            if (checksWithoutLock && _objects.ContainsKey(name))
            {
                return false;
            }

            await Written.Task;
            _objects[name] = content.ToArray();
            return true;
        }

        public Task<byte[]?> GetAsync(string name, CancellationToken cancellation) => Task.FromResult(_objects.GetValueOrDefault(name));

        public IAsyncEnumerable<StoredObject> ListAsync(string prefix, CancellationToken cancellation) =>
            _objects.Select(each => new StoredObject(each.Key, each.Value.Length, default)).ToAsyncEnumerable();

        public Task DeleteAsync(string name, CancellationToken cancellation) => Task.FromResult(_objects.TryRemove(name, out _));

        public void Dispose()
        {
        }
    }
}
