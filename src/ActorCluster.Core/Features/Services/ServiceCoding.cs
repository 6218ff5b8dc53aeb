using ActorCluster.Core.Formats;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Services;

/// <summary>The bytes of the operations on services in the log.</summary>
internal static class ServiceCoding
{
    private enum Verb : byte
    {
        Register = 1,
        Retire = 2,
        Claim = 3,
        Release = 4,
        Keep = 5,
        KeepWithCanceled = 6,
        Record = 7,
    }

    public static int KindOf(ServiceOperation operation) => operation switch
    {
        KeepWorkflows { CoversCanceled: true } => LogKind.KeepCanceled,
        ClaimNames claim when claim.Served.Any(name => name.Kind >= NameKind.Topic) => LogKind.ClaimWrites,
        RecordContract => LogKind.RecordContract,
        _ => LogKind.Service,
    };

    public static ReadOnlyMemory<byte> Encode(ServiceOperation operation)
    {
        var writer = new RecordWriter();
        switch (operation)
        {
            case RegisterService register:
                writer.Octet((byte)Verb.Register);
                register.Service.Write(writer);
                break;
            case RetireService retire:
                writer.Octet((byte)Verb.Retire);
                retire.Service.Write(writer);
                break;
            case ClaimNames claim:
                writer.Octet((byte)Verb.Claim);
                writer.Text(claim.Service);
                writer.List(claim.Served, ServedName.Write);
                writer.List(claim.Agreements, WriteAgreement);
                break;
            case ReleaseNames release:
                writer.Octet((byte)Verb.Release);
                writer.Text(release.Service);
                break;
            case KeepWorkflows keep:
                writer.Octet((byte)(keep.CoversCanceled ? Verb.KeepWithCanceled : Verb.Keep));
                writer.List(keep.Workflows, ServedName.Write);
                writer.Number(keep.PeriodMs);
                break;
            case RecordContract record:
                writer.Octet((byte)Verb.Record);
                record.Next.Write(writer);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(operation), operation, "an operation that has no wire form");
        }

        return writer.Written;
    }

    /// <exception cref="FormatException">The bytes are no such operation.</exception>
    public static ServiceOperation Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        ServiceOperation operation = (Verb)reader.Octet() switch
        {
            Verb.Register => new RegisterService(ServiceId.Read(ref reader)),
            Verb.Retire => new RetireService(ServiceId.Read(ref reader)),
            Verb.Claim => new ClaimNames(reader.Text(), reader.List(ServedName.Read), reader.List(ReadAgreement)),
            Verb.Release => new ReleaseNames(reader.Text()),
            Verb.Keep => new KeepWorkflows(reader.List(ServedName.Read), reader.Number()),
            Verb.KeepWithCanceled => new KeepWorkflows(reader.List(ServedName.Read), reader.Number()) { CoversCanceled = true },
            Verb.Record => new RecordContract(RecordedContract.Read(ref reader)),
            var other => throw new FormatException($"a change of a service has no verb {other}"),
        };
        return reader.IsAtEnd ? operation : throw new FormatException("a change of a service has an unknown part");
    }

    private static void WriteAgreement(RecordWriter writer, Agreement agreement)
    {
        writer.Text(agreement.Service);
        writer.Flag(agreement.IsTakeover);
        writer.Texts(agreement.Names);
    }

    private static Agreement ReadAgreement(ref CompactReader reader) => new(reader.Text(), reader.Flag(), reader.Texts());
}
