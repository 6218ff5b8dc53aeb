using System.Buffers;
using ActorCluster.Core;
using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Kv;
using ActorCluster.Grpc;
using ActorCluster.Http;
using ActorCluster.Kv;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Routing;
using ActorCluster.Settings;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Keys.Protocol;

/// <summary>etcd's KV service.</summary>
internal sealed class KvService(
    IClientCommands replica, ResponseHeaders headers, NodeView view, KeyRoom room, RequestSettings requests, AnswerLimit answerLimit)
{
    public async ValueTask<IMessage?> RangeAsync(UnaryRequest message, UnaryCall call)
    {
        var request = message.Read(RangeRequest.Parser);
        var read = KvTranslation.ToCore(request);
        Require(KvRequests.Check(read));
        var answer = await ReadAsync(new StreamedRangeQuery(read), request.Serializable, call);
        using var range = answer.Result as StreamedRange;
        var header = headers.Of(answer);
        if (range is not null)
        {
            return await LargeRange.RespondAsync(range, header, answerLimit, call);
        }

        var response = KvTranslation.ToWire(((RangeQueryResult)answer.Result!).Range);
        response.Header = header;
        return response;
    }

    public async ValueTask<IMessage?> PutAsync(UnaryRequest message, UnaryCall call)
    {
        var bytes = message.ToBytes();
        var command = CommandOf(Machine.Wire.Operation.PutFieldNumber, bytes);
        if (!replica.TryParse(command, out var parsed, out var refusal))
        {
            // Clients of etcd recognize a malformed request by its own text.
            throw GrpcErrors.Of(KvRequests.ValidatePut(command[^(int)bytes.Length..]) ?? refusal.Failure);
        }

        Require(KvRequests.Check((Put)parsed.Operations[0].Value));
        var answer = await replica.ExecuteAsync(parsed, call.RequestAborted);
        if (answer.Failure is { } failure)
        {
            return failure;
        }

        var response = answer.Results[0].Put;
        response.Header = headers.Of(answer);
        return response;
    }

    public async ValueTask<IMessage?> DeleteRangeAsync(UnaryRequest message, UnaryCall call)
    {
        var bytes = message.ToBytes();
        Require(KvRequests.Validate(DeleteRangeRequest.Parser.ParseFrom(bytes)));
        var command = CommandOf(Machine.Wire.Operation.DeleteRangeFieldNumber, bytes);
        var answer = (await replica.ExecuteAsync(command, call.RequestAborted)).EnsureSuccess();
        var response = answer.Results[0].DeleteRange;
        response.Header = headers.Of(answer);
        return response;
    }

    public async ValueTask<IMessage?> TxnAsync(UnaryRequest message, UnaryCall call)
    {
        var bytes = message.ToBytes();
        var request = TxnRequest.Parser.ParseFrom(bytes);
        var most = requests.MaxOperations;
        Require(KvRequests.Validate(request, most));
        if (KvTranslation.ToCore(request) is { IsReadOnly: true } reading)
        {
            // A transaction that only reads is a read, and needs no place in the log.
            var read = await ReadAsync(new TxnQuery(reading with { MaxOperations = most }), IsSerializable(request), call);
            return WithHeaders(KvTranslation.ToWire(((TxnQueryResult)read.Result!).Txn), headers.Of(read));
        }

        var command = CommandOf(Machine.Wire.Operation.TxnFieldNumber, bytes);
        var answer = await replica.ExecuteAsync(command, call.RequestAborted);
        if (answer.Failure is { } failure)
        {
            return failure;
        }

        return WithHeaders(answer.Results[0].Txn, headers.Of(answer));
    }

    /// <summary>Waits for the removal if etcd's <c>physical</c> asks for it, or if the client's next put needs the room.</summary>
    public async ValueTask<IMessage?> CompactAsync(UnaryRequest message, UnaryCall call)
    {
        var request = message.Read(CompactionRequest.Parser);
        var answer = (await replica.ExecuteAsync(CommandBytes.Compact(request.Revision), call.RequestAborted)).EnsureSuccess();
        if (request.Physical || view.KeySpace.Exceeds(room))
        {
            await replica.CatchUpAsync(Consistency.Local, call.RequestAborted);
            await view.KeySpace.WhenCompacted.WaitAsync(call.RequestAborted);
        }

        return new CompactionResponse { Header = headers.Of(answer) };
    }

    /// <summary>How fresh the users must be: as fresh as the data, for a transaction that only reads.</summary>
    public static ReadDemand LevelOf(HttpContext context, TxnRequest txn) => IsReadOnly(txn)
        ? AccessRule.LevelOfRead(context, IsSerializable(txn) ? Consistency.Local : Consistency.Linearizable)
        : Consistency.Linearizable;

    private static bool IsReadOnly(TxnRequest txn) => txn.Success.Concat(txn.Failure)
        .All(operation => operation.RequestRange is not null || (operation.RequestTxn is { } inner && IsReadOnly(inner)));

    /// <summary>A transaction is serializable where it reads something, and all that it reads is.</summary>
    private static bool IsSerializable(TxnRequest txn) => txn.Success.Count + txn.Failure.Count > 0 && txn.Success.Concat(txn.Failure).All(operation => operation.RequestCase switch
    {
        RequestOp.RequestOneofCase.RequestRange => operation.RequestRange.Serializable,
        RequestOp.RequestOneofCase.RequestTxn => IsSerializable(operation.RequestTxn),
        _ => false,
    });

    /// <summary>
    /// The answers inside a transaction have headers of their own, in which etcd says the revision alone: up to the first change the one
    /// before the transaction, from there on that of <paramref name="header"/>.
    /// </summary>
    private static TxnResponse WithHeaders(TxnResponse txn, ResponseHeader header)
    {
        txn.Header = header;
        FillHeaders(txn, txn.HasChanges() ? header.Revision - 1 : header.Revision, header.Revision);
        return txn;
    }

    private static long FillHeaders(TxnResponse txn, long revision, long latest)
    {
        foreach (var inner in txn.Responses)
        {
            revision = inner.IsChange() ? latest : revision;
            inner.ResponseRange?.Header = new ResponseHeader { Revision = revision };
            inner.ResponsePut?.Header = new ResponseHeader { Revision = revision };
            inner.ResponseDeleteRange?.Header = new ResponseHeader { Revision = revision };
            if (inner.ResponseTxn is { } nested)
            {
                revision = FillHeaders(nested, revision, latest);
                nested.Header = new ResponseHeader { Revision = latest };
            }
        }

        return revision;
    }

    /// <summary>Etcd's serializable is local; the metadata of <see cref="ReadHeaders"/> may ask for something else.</summary>
    private async Task<ReadAnswer> ReadAsync(Query query, bool isSerializable, UnaryCall call)
    {
        var level = HttpReads.LevelOf(call.Headers, isSerializable ? Consistency.Local : Consistency.Linearizable);
        var answer = await replica.ReadAsync(query, level, call.RequestAborted);
        if (answer.Rejection is { } rejection)
        {
            throw GrpcErrors.Of(Failures.Of(rejection));
        }

        ReadHeaders.Prove(call.ResponseHeaders, answer);
        return answer;
    }

    private static void Require(Failure? failure)
    {
        if (failure is not null) throw GrpcErrors.Of(failure);
    }

    private ReadOnlyMemory<byte> CommandOf(int kind, ReadOnlySequence<byte> request) =>
        CommandBytes.Of(DateTimeOffset.UtcNow, kind, request, replica.Slabs);
}
