namespace ActorCluster.Core.Records;

/// <summary>Writes out a sequence of records, and takes each from the sequence only when its turn comes.</summary>
/// <param name="records">For each record, the action that writes it.</param>
/// <param name="view">The view from which the records are read. The cursor disposes it.</param>
internal abstract class RecordCursor(IEnumerable<Action<RecordWriter>> records, IDisposable? view = null) : IRecordSource
{
    private readonly IEnumerator<Action<RecordWriter>> _rest = records.GetEnumerator();
    private bool _hasCurrent;

    public virtual bool IsUnused => false;

    public bool Write(RecordWriter block, int size)
    {
        while (_hasCurrent || _rest.MoveNext())
        {
            _hasCurrent = block.Length >= size;
            if (_hasCurrent)
            {
                return true;
            }

            _rest.Current(block);
        }

        return false;
    }

    public void Dispose()
    {
        _rest.Dispose();
        view?.Dispose();
    }
}
