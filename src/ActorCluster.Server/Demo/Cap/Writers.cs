using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text.Json;
using ActorCluster.Kv.Wire;
using ActorCluster.Server.Client;
using Google.Protobuf;

namespace ActorCluster.Server.Demo.Cap;

/// <summary>Writes a new key of the log each time.</summary>
internal sealed class LogWriter(string node, ClusterClient client) : Writer("log", client)
{
    /// <summary>What all its keys begin with.</summary>
    public const string Prefix = "cap/";

    private int _last;

    /// <summary>The keys whose writes were acknowledged.</summary>
    public ConcurrentQueue<string> Keys { get; } = [];

    protected override async Task<WriteResult> WriteAsync()
    {
        var key = $"{Prefix}{node}/{++_last}";
        await Client.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8("1") }, CancellationToken.None);
        Keys.Enqueue(key);
        return WriteResult.Done;
    }
}

/// <summary>Takes the next number from one register that all nodes write: it reads the last one, then compares and sets.</summary>
internal sealed class RegisterWriter(ClusterClient client) : Writer("register", client)
{
    /// <summary>The register.</summary>
    public const string Path = "/v1/registers/cap";

    /// <summary>The numbers that it was given.</summary>
    public ConcurrentQueue<long> Numbers { get; } = [];

    /// <summary>The register's number and version; zeros where it does not exist.</summary>
    public static async Task<(long Number, long Version)> ReadAsync(ClusterClient client)
    {
        using var response = await client.SendAsync(HttpMethod.Get, Path, null, CancellationToken.None);
        if (response.StatusCode == HttpStatusCode.NotFound)
        {
            return default;
        }

        response.EnsureSuccessStatusCode();
        using var answer = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        var number = long.Parse(answer.RootElement.GetProperty("value").GetString()!, CultureInfo.InvariantCulture);
        return (number, answer.RootElement.GetProperty("version").GetInt64());
    }

    protected override async Task<WriteResult> WriteAsync()
    {
        var (number, version) = await ReadAsync(Client);
        var next = (number + 1).ToString(CultureInfo.InvariantCulture);
        using var response = await Client.SendAsync(HttpMethod.Put, $"{Path}?version={version}", next, CancellationToken.None);
        if (response.StatusCode == HttpStatusCode.Conflict)
        {
            return WriteResult.Overtaken;
        }

        response.EnsureSuccessStatusCode();
        Numbers.Enqueue(number + 1);
        return WriteResult.Done;
    }
}

/// <summary>Adds one to a shared counter.</summary>
internal sealed class CounterWriter(ClusterClient client) : Writer("shared", client)
{
    /// <summary>The counter.</summary>
    public const string Path = "/v1/shared/counters/cap";

    protected override async Task<WriteResult> WriteAsync()
    {
        await Client.CallAsync(HttpMethod.Post, Path, """{"add": 1}""", CancellationToken.None);
        return WriteResult.Done;
    }
}
