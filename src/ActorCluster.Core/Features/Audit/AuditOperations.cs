using ActorCluster.Core.Formats;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Audit;

/// <summary>Stores records that belong to no change in the log, such as those of logins. A repeat changes nothing.</summary>
internal sealed record StoreAudit(long MaxRecords, IReadOnlyList<AuditRecord> Records) : RuleOperation, IHandCoded
{
    public int Kind => LogKind.StoreAudit;

    public static StoreAudit Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        var maxRecords = reader.Number();
        List<AuditRecord> records = [];
        while (!reader.IsAtEnd)
        {
            records.Add(AuditRecord.Read(ref reader));
        }

        return new(maxRecords, records);
    }

    public void Write(RecordWriter writer)
    {
        writer.Number(MaxRecords);
        foreach (var record in Records)
        {
            writer.Raw(record.Encode());
        }
    }

    public override Rejection? Check(RuleContext context) => null;

    public override OperationResult Apply(RuleContext context)
    {
        var table = new AuditTable(context.Store);
        foreach (var record in Records)
        {
            table.Add(record, MaxRecords);
        }

        return new AuditStored(Records);
    }
}

internal sealed record ExpireAudit(long BeforeUnixMs) : RuleOperation, IHandCoded
{
    public int Kind => LogKind.ExpireAudit;

    public static ExpireAudit Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        var operation = new ExpireAudit(reader.Number());
        return reader.IsAtEnd ? operation : throw new FormatException("an expiry of audit records has an unknown part");
    }

    public void Write(RecordWriter writer) => writer.Number(BeforeUnixMs);

    public override Rejection? Check(RuleContext context) => null;

    public override OperationResult Apply(RuleContext context)
    {
        new AuditTable(context.Store).Expire(BeforeUnixMs);
        return new AuditStored([]);
    }
}

internal sealed record AuditStored(IReadOnlyList<AuditRecord> Records) : LocalResult;
