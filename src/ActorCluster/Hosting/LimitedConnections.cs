using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;

namespace ActorCluster.Hosting;

/// <summary>
/// Keeps a server's connections within a <see cref="ConnectionBudget"/>. It closes a connection beyond the limit before it accepts the next
/// one. Kestrel's own limit closes it later, so a burst of connections could still use up the process's files.
/// </summary>
internal sealed class LimitedConnections(IConnectionListenerFactory sockets, ConnectionBudget budget, Action onShortage)
    : IConnectionListenerFactory
{
    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        budget.Review();
        return new Listener(await sockets.BindAsync(endpoint, cancellationToken), budget, new(onShortage));
    }

    private sealed class Listener(IConnectionListener inner, ConnectionBudget budget, ConnectionBudget.Listener share) : IConnectionListener
    {
        public EndPoint EndPoint => inner.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await inner.AcceptAsync(cancellationToken) is { } connection)
            {
                if (budget.TryAdmit(share, connection.Abort) is { } slot)
                {
                    connection.Transport = new WatchedTransport(connection.Transport, slot);
                    connection.ConnectionClosed.UnsafeRegister(_ => slot.Dispose(), null);
                    return connection;
                }

                connection.Abort();
                await connection.DisposeAsync();
            }

            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => inner.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }

    /// <summary>Tells the budget when the server has seen the client's first bytes.</summary>
    private sealed class WatchedTransport(IDuplexPipe inner, ConnectionBudget.Slot slot) : PipeReader, IDuplexPipe
    {
        private readonly PipeReader _input = inner.Input;
        private bool _hasRead;

        public PipeReader Input => this;

        public PipeWriter Output => inner.Output;

        public override bool TryRead(out ReadResult result)
        {
            var isRead = _input.TryRead(out result);
            Note(result);
            return isRead;
        }

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
            _hasRead ? _input.ReadAsync(cancellationToken) : ReadFirstAsync(cancellationToken);

        public override void AdvanceTo(SequencePosition consumed) => _input.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => _input.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => _input.CancelPendingRead();

        public override void Complete(Exception? exception = null) => _input.Complete(exception);

        private async ValueTask<ReadResult> ReadFirstAsync(CancellationToken cancellation)
        {
            var read = await _input.ReadAsync(cancellation);
            Note(read);
            return read;
        }

        private void Note(ReadResult read)
        {
            if (!_hasRead && !read.Buffer.IsEmpty)
            {
                _hasRead = true;
                slot.MarkActive();
            }
        }
    }
}
