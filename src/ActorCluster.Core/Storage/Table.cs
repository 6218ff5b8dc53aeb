namespace ActorCluster.Core.Storage;

/// <summary>
/// A table's number, from 1 to 254, as stored on disk. Each feature declares its tables in its own folder, within its range:
/// <code>
///   1–15 keys and leases     32–47 groups and message IDs    128–143 event indexes    160–162 schedules    192–207 the log itself
///  16–31 sagas               48–63 persistent actors         144–159 workflows        176–190 Kafka        208–213 spaces
///                                                           163–175 workflows        224–231 Kafka        240–243 restores
///                                                           139–142, 250 links       252–253 derived IDs
///                                                           247–249 imports         214–215 services
///                                                           222–223, 238 workflows  235 services         236–237, 239 erasures
///                                                           217–219 watches         220 services         254 request IDs
///                                                           191 shared looks
/// </code>
/// Backups copy tables from <see cref="FirstPortable"/> on row by row. Lower ones have records of their own, as in earlier releases.
/// </summary>
internal readonly record struct Table(byte Number)
{
    public const byte FirstPortable = 128;

    public const byte FirstOfAudit = 244;
    public const byte LastOfAudit = 246;
}
