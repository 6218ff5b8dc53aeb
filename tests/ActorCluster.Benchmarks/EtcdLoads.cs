using System.Diagnostics;
using ActorCluster.MultiNode.Tests.Grpc;
using Etcdserverpb;
using static ActorCluster.MultiNode.Tests.Grpc.EtcdCalls;

namespace ActorCluster.Benchmarks;

/// <summary>Loads for any cluster that speaks etcd's interface. Each returns its figures as a line.</summary>
internal sealed class EtcdLoads(IReadOnlyList<string> endpoints, IReadOnlyList<Process> servers) : IDisposable
{
    private const int Clients = 64;
    private const int Streams = 10;
    private static readonly string Value = new('v', 256);

    private readonly EtcdCalls[] _calls = [.. Enumerable.Range(0, Streams).Select(i => new EtcdCalls(endpoints[i % endpoints.Count]))];

    private double ProcessorSeconds => servers.Sum(server => server.TotalProcessorTime.TotalSeconds);

    public async Task<string> KeysAsync(string operation, int keys)
    {
        const int Count = 50_000;
        var (seconds, processor) = await MeasureAsync(() => EachAsync(Count, (calls, _) => operation == "put"
            ? calls.PutAsync(KeyOf(Random.Shared.Next(keys)), Value)
            : calls.Kv.RangeAsync(new() { Key = Bytes(KeyOf(Random.Shared.Next(keys))) }).ResponseAsync));
        return $"{Count / seconds:N0} {operation}s a second, {processor / Count * 1e6:N0} us of processor time each";
    }

    /// <summary>One put after the other, at each member in turn.</summary>
    public async Task<string> OneClientAsync()
    {
        var medians = new List<double>();
        foreach (var calls in _calls.Take(endpoints.Count))
        {
            medians.Add(await MedianMsAsync(1000, i => calls.PutAsync(KeyOf(i), Value)));
        }

        return $"a put takes {string.Join(" / ", medians.Order().Select(ms => $"{ms:F2}"))} ms at the median";
    }

    /// <summary>A compaction of 1,000 new revisions, among the keys that earlier loads have left.</summary>
    public async Task<string> CompactAsync()
    {
        List<double> ms = [];
        for (var round = 0; round < 5; round++)
        {
            await EachAsync(1000, (calls, _) => calls.PutAsync(KeyOf(Random.Shared.Next(1_000_000)), Value));
            var revision = (await _calls[0].Kv.RangeAsync(new() { Key = Bytes(KeyOf(0)) })).Header.Revision;
            ms.Add(await MedianMsAsync(1, _ => _calls[0].Kv.CompactAsync(new() { Revision = revision, Physical = true }).ResponseAsync));
        }

        return $"five compactions take {string.Join(", ", ms.Select(each => $"{each:F0}"))} ms";
    }

    public string Memory()
    {
        servers.ToList().ForEach(server => server.Refresh());
        return $"{string.Join(" / ", servers.Select(server => server.WorkingSet64 / 1_000_000))} MB";
    }

    /// <summary>1,000 watches, spread over so many keys.</summary>
    public async Task<string> WatchAsync(int keys, int puts)
    {
        const int Watches = 1000;
        var streams = Array.ConvertAll(_calls, calls => calls.OpenWatches());
        for (var i = 0; i < Watches; i++)
        {
            await streams[i % Streams].RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Bytes($"watched/{i % keys}") } });
            await NextAsync(streams[i % Streams].ResponseStream);
        }

        var events = puts * (Watches / keys);
        var reading = streams.Select(async stream =>
        {
            for (var left = events / Streams; left > 0;)
            {
                left -= (await NextAsync(stream.ResponseStream)).Events.Count;
            }

            stream.Dispose();
        });
        var (seconds, processor) = await MeasureAsync(() =>
            Task.WhenAll([.. reading, EachAsync(puts, (calls, i) => calls.PutAsync($"watched/{i % keys}", Value))]));
        return $"{events / seconds:N0} events a second, {processor / events * 1e6:N1} us of processor time each";
    }

    /// <summary>10,000 leases, each renewed every three seconds, evenly spread over the time.</summary>
    public async Task<string> KeepAliveAsync()
    {
        const int Rounds = 4;
        var ids = new long[10_000];
        await EachAsync(ids.Length, async (calls, i) => ids[i] = await calls.GrantAsync(30));
        var (seconds, processor) = await MeasureAsync(() => Task.WhenAll(_calls.Zip(ids.Chunk(ids.Length / Streams), RenewAsync)));
        await EachAsync(ids.Length, (calls, i) => calls.Leases.LeaseRevokeAsync(new() { ID = ids[i] }).ResponseAsync);
        return $"{Rounds * ids.Length / seconds:N0} renewals a second take {processor / seconds:P0} of a core";

        static async Task RenewAsync(EtcdCalls calls, long[] own)
        {
            using var call = calls.Leases.LeaseKeepAlive();
            using var pace = new PeriodicTimer(TimeSpan.FromSeconds(3) / own.Length);
            var answers = Task.Run(async () =>
            {
                for (var i = 0; i < Rounds * own.Length; i++)
                {
                    ArgumentOutOfRangeException.ThrowIfZero((await NextAsync(call.ResponseStream)).TTL);
                }
            });
            for (var i = 0; i < Rounds * own.Length && await pace.WaitForNextTickAsync(); i++)
            {
                await call.RequestStream.WriteAsync(new() { ID = own[i % own.Length] });
            }

            await answers;
        }
    }

    /// <summary>Writes a million keys and lists them at once.</summary>
    public async Task<string> MillionAsync()
    {
        await EachAsync(10_000, (calls, i) =>
        {
            var puts = Enumerable.Range(i * 100, 100).Select(key => new RequestOp { RequestPut = new() { Key = Bytes(KeyOf(key)) } });
            return calls.Kv.TxnAsync(new() { Success = { puts } }).ResponseAsync;
        });
        return await ListAsync();
    }

    /// <summary>Lists the keys of the earlier loads in pages of 5,000.</summary>
    public async Task<string> ListAsync()
    {
        var (listed, began) = (0, Stopwatch.GetTimestamp());
        var request = new RangeRequest { Key = Bytes("key/"), RangeEnd = Bytes("key0"), Limit = 5000 };
        for (var more = true; more;)
        {
            var page = await _calls[0].Kv.RangeAsync(request);
            (listed, more) = (listed + page.Kvs.Count, page.More);
            request.Key = more ? Bytes(page.Kvs[^1].Key.ToStringUtf8() + '\0') : request.Key;
        }

        return $"{listed:N0} keys listed in {Stopwatch.GetElapsedTime(began).TotalSeconds:N1} s";
    }

    public void Dispose() => Array.ForEach(_calls, calls => calls.Dispose());

    private static string KeyOf(int number) => $"key/{number:D7}";

    private static async Task<double> MedianMsAsync(int count, Func<int, Task> call)
    {
        var ms = new double[count];
        for (var i = 0; i < count; i++)
        {
            var began = Stopwatch.GetTimestamp();
            await call(i);
            ms[i] = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        }

        return ms.Order().ElementAt(count / 2);
    }

    private Task EachAsync(int count, Func<EtcdCalls, int, Task> call) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = Clients }, (i, _) => new(call(_calls[i % Streams], i)));

    private async Task<(double Seconds, double ProcessorSeconds)> MeasureAsync(Func<Task> work)
    {
        var (began, before) = (Stopwatch.GetTimestamp(), ProcessorSeconds);
        await work();
        return (Stopwatch.GetElapsedTime(began).TotalSeconds, ProcessorSeconds - before);
    }
}
