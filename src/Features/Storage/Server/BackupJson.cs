using System.Text.Json.Serialization;
using Orchestrator.Volumes.Backups;

namespace Orchestrator.Volumes;

[JsonSerializable(typeof(BackupSettings))]
[JsonSerializable(typeof(BackupProgress))]
[JsonSerializable(typeof(CopyOrigin))]
[JsonSerializable(typeof(SavedMount))]
[JsonSerializable(typeof(Recovery))]
[JsonSerializable(typeof(PendingVolume))]
[JsonSerializable(typeof(SavedVolume))]
[JsonSerializable(typeof(BindMount.ProjectState))]
[JsonSerializable(typeof(Dictionary<string, string>))]
[JsonSerializable(typeof(byte[]))]
sealed partial class BackupJson : JsonSerializerContext;
