using System.Security.Cryptography;
using ActorCluster.ObjectStores;
using Azure.Storage.Sas;
using Xunit;

namespace ActorCluster.MultiNode.Tests.ObjectStores;

/// <summary>One contract for each kind of store.</summary>
public sealed class ObjectStoreTests
{
    private const string Root = $"{ObjectServer.Bucket}/site one";

    [Fact]
    public async Task A_folder_keeps_the_contract()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-objects-");
        try
        {
            using var store = ObjectStore.Open(Path.Combine(folder.FullName, "not", "yet"), keyFile: null);
            await CheckContractAsync(store);
            await Assert.ThrowsAsync<ObjectStoreException>(() => store.GetAsync("../outside", default));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [FactNeeding(ObjectServer.SeaweedFs)]
    [Long]
    public async Task An_S3_bucket_keeps_the_contract()
    {
        await using var server = await ObjectServer.StartAsync(ObjectServer.SeaweedFs);
        using var store = ObjectStore.Open(server.LocationOf(Root), keyFile: null);
        await CheckContractAsync(store);

        string[] twoPages = [.. Enumerable.Range(0, 1001).Select(number => $"many/{number:d4}")];
        await Parallel.ForEachAsync(twoPages, async (name, cancellation) => await store.CreateAsync(name, default, cancellation));
        Assert.Equal(twoPages, await NamesAsync(store, "many/"));
        Assert.Throws<ObjectStoreException>(() => ObjectStore.Open($"{server.LocationOf(Root)}&mistyped=1", keyFile: null));
        await CheckFailuresAsync(server, store, "NoSuchBucket");
    }

    [FactNeeding(ObjectServer.Azurite)]
    [Long]
    public async Task An_Azure_container_keeps_the_contract()
    {
        await using var server = await ObjectServer.StartAsync(ObjectServer.Azurite);
        using var store = ObjectStore.Open(server.LocationOf(Root), keyFile: null);
        await CheckContractAsync(store);

        Environment.SetEnvironmentVariable("AZURE_STORAGE_CONNECTION_STRING", server.ConnectionString);
        using var named = ObjectStore.Open($"azure://{Root}", keyFile: null);
        Assert.NotNull(await named.GetAsync("large", default));

        var signature = server.Container.GenerateSasUri(BlobContainerSasPermissions.Read, DateTimeOffset.UtcNow.AddDays(1)).Query;
        using var reader = ObjectStore.Open(server.LocationOf(Root) + signature, keyFile: null);
        Assert.NotNull(await reader.GetAsync("large", default));
        Assert.DoesNotContain("sig=", (await Assert.ThrowsAsync<ObjectStoreException>(() => reader.DeleteAsync("large", default))).Message);
        await CheckFailuresAsync(server, store, "ContainerNotFound");
    }

    private static async Task CheckContractAsync(IObjectStore store)
    {
        Assert.Null(await store.GetAsync("a/log/10", default));
        Assert.Empty(await NamesAsync(store, ""));
        await store.DeleteAsync("a/log/10", default);

        string[] names = ["a-b/log/10", "a/log/10", "a/log/11", "a/log/20"];
        foreach (var name in names.Reverse())
        {
            var hasWon = await Task.WhenAll(Enumerable.Range(0, 8).Select(racer => store.CreateAsync(name, new byte[racer], default)));
            Assert.Equal(Assert.Single(hasWon.Index(), racer => racer.Item).Index, (await store.GetAsync(name, default))!.Length);
        }

        Assert.Equal(names, await NamesAsync(store, ""));
        Assert.Equal(names[1..], await NamesAsync(store, "a/"));
        Assert.Equal(names[1..3], await NamesAsync(store, "a/log/1"));
        await store.DeleteAsync("a/log/10", default);
        Assert.Equal(names[2..], await NamesAsync(store, "a/"));

        var large = RandomNumberGenerator.GetBytes(9 << 20);
        Assert.True(await store.CreateAsync("large", large, default));
        Assert.Equal(SHA256.HashData(large), SHA256.HashData((await store.GetAsync("large", default))!));
        var listed = await store.ListAsync("large", default).SingleAsync();
        Assert.InRange(listed.Bytes - large.Length, 0, 100);
        Assert.InRange(listed.Created, DateTimeOffset.UtcNow.AddMinutes(-20), DateTimeOffset.UtcNow.AddMinutes(20));
    }

    /// <summary>Neither a missing bucket nor a dead server may look like a missing object.</summary>
    private static async Task CheckFailuresAsync(ObjectServer server, IObjectStore store, string codeOfMissingBucket)
    {
        using var missing = ObjectStore.Open(server.LocationOf("missing"), keyFile: null);
        Assert.Contains(codeOfMissingBucket, (await Assert.ThrowsAsync<ObjectStoreException>(() => NamesAsync(missing, ""))).Message);

        await server.KillAsync();
        Task[] calls = [store.GetAsync("a", default), store.CreateAsync("a", default, default), NamesAsync(store, "")];
        foreach (var call in calls)
        {
            Assert.Equal(ObjectStoreFault.Unavailable, (await Assert.ThrowsAsync<ObjectStoreException>(() => call)).Fault);
        }
    }

    private static async Task<string[]> NamesAsync(IObjectStore store, string prefix) =>
        await store.ListAsync(prefix, default).Select(each => each.Name).ToArrayAsync();
}
