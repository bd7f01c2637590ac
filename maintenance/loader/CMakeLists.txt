# loader: stores whole versions that were made elsewhere or earlier, for restore and import.
gabion_component(loader LINK common gateway_aws gateway_data gateway_iam gateway_objects maintenance metadata_records)
