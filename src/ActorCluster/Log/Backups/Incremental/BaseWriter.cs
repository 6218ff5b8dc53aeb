using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Records;
using ActorCluster.Core.StateMachine;

namespace ActorCluster.Backups.Incremental;

/// <summary>Stores the output of <see cref="BackupWriter"/> as a base. It does not read the batches that earlier chunks have.</summary>
internal sealed class BaseWriter
{
    private const int PackBytes = 4 << 20;

    /// <summary>A backup ends with its padding and its checksum, which are no blocks.</summary>
    private const int TrailingPieces = 2;

    private readonly ChunkSet _chunks;
    private readonly string _scope;
    private readonly Chunker _chunker;
    private readonly Dictionary<string, Chunk> _knownState = [];
    private readonly Dictionary<BatchId, (Chunk Chunk, PackedBatch Batch)> _knownBatches = [];
    private readonly List<BlockOutline> _blocks = [];
    private readonly List<Chunk> _state = [];
    private readonly List<BatchId> _used = [];
    private readonly List<PackedBatch> _packed = [];
    private readonly RecordWriter _pack = new();

    public BaseWriter(ChunkSet chunks, string scope, IEnumerable<Chunk> reusable, Chunker chunker)
    {
        _chunks = chunks;
        _scope = scope;
        _chunker = chunker;
        foreach (var chunk in reusable)
        {
            Remember(chunk);
        }
    }

    /// <summary>Called with each chunk that was stored.</summary>
    public Action<Chunk>? Stored { get; init; }

    public IReadOnlyCollection<BatchId> KnownBatches => _knownBatches.Keys;

    public StateBeginning Beginning { get => field ?? throw new InvalidOperationException("nothing is written yet"); private set; }

    public async Task WriteAsync(ReadOnlyMemory<byte> piece)
    {
        _chunks.Cancellation.ThrowIfCancellationRequested();
        if (_blocks.Count == 0)
        {
            Beginning = new(piece);
        }

        var content = piece[StateFormat.BlockHeaderSize..];
        _blocks.Add(new(piece[..StateFormat.BlockHeaderSize].ToArray(), content.Length));
        while (_chunker.Fill(ref content))
        {
            await EndStateChunkAsync();
        }
    }

    public Task AddAsync(DetachedBatch batch) => AddAsync(batch.Id, () => batch.Read());

    /// <summary>A chunk has one topic, so a reader of the base reads each chunk once.</summary>
    public async Task AddAsync(BatchId id, Func<ReadOnlyMemory<byte>> read)
    {
        _used.Add(id);
        if (_knownBatches.ContainsKey(id))
        {
            return;
        }

        if (_packed is [var first, ..] && (first.Id.Topic != id.Topic || _pack.Length >= PackBytes))
        {
            await EndPackAsync();
        }

        var content = read();
        _packed.Add(new(id, _pack.Length, content.Length));
        _pack.Raw(content.Span);
    }

    public async Task<BaseManifest> CompleteAsync()
    {
        await EndStateChunkAsync();
        if (_packed.Count > 0)
        {
            await EndPackAsync();
        }

        var byChunk = _used.Select(id => _knownBatches[id]).GroupBy(place => place.Chunk, place => place.Batch);
        return new(_scope, _blocks[..^TrailingPieces], _state, [.. byChunk.Select(used => used.Key with { Batches = [.. used] })]);
    }

    private async Task EndStateChunkAsync()
    {
        var content = _chunker.Take();
        var hash = ChunkSet.HashOf(content.Span);
        _state.Add(_knownState.GetValueOrDefault(hash) ?? await StoreAsync(content, hash, []));
    }

    private async Task EndPackAsync()
    {
        await StoreAsync(_pack.Written, ChunkSet.HashOf(_pack.Written.Span), [.. _packed]);
        _pack.Clear();
        _packed.Clear();
    }

    private async Task<Chunk> StoreAsync(ReadOnlyMemory<byte> content, string hash, IReadOnlyList<PackedBatch> batches)
    {
        var chunk = await _chunks.AddAsync(content, hash, batches);
        Remember(chunk);
        Stored?.Invoke(chunk);
        return chunk;
    }

    private void Remember(Chunk chunk)
    {
        if (chunk.Batches.Count == 0)
        {
            _knownState[chunk.Hash] = chunk;
        }

        foreach (var batch in chunk.Batches)
        {
            _knownBatches[batch.Id] = (chunk, batch);
        }
    }
}
