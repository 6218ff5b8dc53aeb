using System.Collections.Concurrent;
using System.Globalization;
using ActorCluster.Client;
using ActorCluster.Client.Wire;

namespace ActorCluster.Server.Demo.Cap;

/// <summary>Writes a new key of the log each time.</summary>
internal sealed class LogWriter(string node, ClusterCalls client) : Writer(client)
{
    /// <summary>What all its keys begin with.</summary>
    public const string Prefix = "cap/";

    private int _last;

    /// <summary>The keys whose writes were acknowledged.</summary>
    public ConcurrentQueue<string> Keys { get; } = [];

    protected override async Task<bool> WriteAsync()
    {
        var key = $"{Prefix}{node}/{++_last}";
        await new KeysClient(Client).PutAsync(key, "1");
        Keys.Enqueue(key);
        return true;
    }
}

/// <summary>Takes the next number from one register that all nodes write: it reads the last one, then compares and sets.</summary>
internal sealed class RegisterWriter(ClusterCalls client) : Writer(client)
{
    /// <summary>The register.</summary>
    private const string Key = "cap";

    /// <summary>The numbers that it was given.</summary>
    public ConcurrentQueue<long> Numbers { get; } = [];

    /// <summary>The register's number and version; zeros where it does not exist.</summary>
    public static async Task<(long Number, long Version)> ReadAsync(ClusterCalls client)
    {
        var register = await new RegistersClient(client).GetAsync(Key);
        return register.Value is { } value ? (long.Parse(value.Span, CultureInfo.InvariantCulture), register.Version) : default;
    }

    protected override async Task<bool> WriteAsync()
    {
        var (number, version) = await ReadAsync(Client);
        var next = (number + 1).ToString(CultureInfo.InvariantCulture);
        if (!(await new RegistersClient(Client).SetIfVersionAsync(Key, next, version)).IsDone)
        {
            return false;
        }

        Numbers.Enqueue(number + 1);
        return true;
    }
}

/// <summary>Adds one to a shared counter.</summary>
internal sealed class CounterWriter(ClusterCalls client) : Writer(client)
{
    /// <summary>The counter.</summary>
    public const string Counter = "cap";

    protected override async Task<bool> WriteAsync()
    {
        await new SharedClient(Client).Counter(Counter).IncrementAsync(1, SharedLevel.One);
        return true;
    }
}
